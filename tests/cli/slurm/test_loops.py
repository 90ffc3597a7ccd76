"""A loop starts one launcher on each node in the background, and each pod runs its own."""

import shutil

import pytest

from tests.cli.container import _at_home  # noqa: F401
from tests.cli.slurm.steps import job_of, lines

pytestmark = pytest.mark.slow
EACH = "for node in $(scontrol show hostnames); do"


@pytest.mark.parametrize("shell", [each for each in ("bash", "dash") if shutil.which(each)])
@pytest.mark.parametrize(
    "body",
    [
        f'{EACH} srun -N1 -n1 -w "$node" echo $node & done; wait',
        f"{EACH} # a\n srun -N1 \\\n --nodelist=$node sh -c '\necho $0 # a & b\n' $node 2>&1 & # b\ndone\nwait",
        'for i in 0 1 2; do srun -N1 -n1 --relative=$i echo t-$((i & 3)) & all="$all $!"; done\nwait $all',
        "for i in 0 1 2; do srun -n1 -r $i echo t-$i | cat & done; wait",
        "srun -n1 -w t-0 echo t-0 &\nfor i in 1 2; do srun -n1 -w t-$i echo t-$i & done; wait",
        f"start() {{ srun -N1 -n1 -w $1 echo $1 & }}\nPORT=$(shuf -i 1-9 -n1)\n{EACH} start $node; done; wait",
    ],
)
def test_each_pod_runs_the_step_for_its_node(body, shell):
    job = job_of("-N3", body, first_line=f"#!{shutil.which(shell)}")

    assert [lines(job, index) for index in range(3)] == [["t-0"], ["t-1"], ["t-2"]]


def test_a_step_has_the_variables_and_gpus_of_its_one_node():
    names = "$SLURM_PROCID/$SLURM_NTASKS $SLURM_NODEID/$SLURM_NNODES $SLURM_STEP_NODELIST $CUDA_VISIBLE_DEVICES"
    job = job_of("-N2 --gres=gpu:4", f"{EACH} srun -N1 -n2 --gpus=4 -w $node sh -c 'echo {names}' & done; wait")

    assert lines(job, 1) == ["0/2 0/1 t-1 0,1,2,3", "1/2 0/1 t-1 0,1,2,3"]


@pytest.mark.parametrize(
    ("body", "named"),
    [
        (f"{EACH} srun -n1 -w $node false & done; wait; srun true", "`srun false` on t-1 has failed"),
        (f"{EACH} srun -n1 -w $node absent & done; wait", "`srun absent` could not start"),
        ("for i in 0 2; do srun -n1 -r $i true & done; wait", "only some of the nodes"),
        (f"{EACH} srun -n1 -w $node true & done; wait\nfor i in 0; do srun -n1 -r $i true & done; wait", "line 4"),
        (f"{EACH} srun -n1 -w $node sleep 2 & last=$!; done; wait $last", "not waited"),
        ("scontrol show hostnames | while read n; do srun -n1 -w $n sleep 2 & done; wait", "not waited"),
        ("for i in 0 1 2 3; do srun -n1 -r $i true & done; wait", "--relative=3"),
        ("for n in t-1 gpu17; do srun -n1 -w $n true & done; wait", "gpu17"),
        ("for i in 1 1; do srun -n1 -r $i sleep 9 & done; wait", "another step"),
    ],
)
def test_the_job_fails_unless_the_step_of_each_pod_has_succeeded(body, named):
    log, code = job_of("-N3", body).run(1)

    assert (code, named in log) == (1, True), log


@pytest.mark.parametrize(
    "body",
    [
        f"{EACH} srun -N1 -n1 -w $node echo 'a &'; done; wait",
        f"{EACH} srun -N1 -n1 -w $node true 2>&1 && true; done; wait",
        f"{EACH} srun -N1 -n1 -w $node true & wait; done",
        f"{EACH} srun -N1 -n1 -w $node true & done; sleep 9; echo wait",
        f"{EACH} srun -N1 -n1 -w $node true & done; wait -n",
        f"{EACH} srun -N1 -n1 true & done; wait",
        "srun -N1 -n1 -w t-0 true & wait; srun true",
    ],
)
def test_a_step_on_one_node_is_refused_unless_all_run_side_by_side_until_a_wait(body):
    log, code = job_of("-N2", body, "--force").run(1)

    assert "must use all 2 nodes" in job_of("-N2", body).refusal
    assert (code, "must use all 2 nodes" in log) == (1, True), log


def test_a_loop_that_only_the_first_pod_runs_fails_the_job():
    job = job_of("-N2", f"if [ $SLURM_NODEID = 0 ]; then\n{EACH} srun -n1 -w $node true & done; wait\nfi")

    assert ("not supported" in job.done.stderr, job.run(0)[1]) == (True, 1)
