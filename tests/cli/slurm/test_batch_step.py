"""A script for Slurm runs once, and one that was written to run in every pod does not do half of its work."""

import sys

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.slurm.steps import job_of, lines, pod_names  # noqa: F401

pytestmark = pytest.mark.slow


def test_all_pods_succeed_with_the_script_and_only_the_first_has_output():
    with job_of("-N3", "echo once; srun hostname | sort").gang() as pods:
        assert [(each.stdout.read(), each.wait()) for each in pods] == [("once\nt-0\nt-1\nt-2\n", 0), ("", 0), ("", 0)]


def test_a_called_script_sees_all_gpus():
    write("../image/train.sh", 'echo "$CUDA_VISIBLE_DEVICES"\n')

    assert lines(job_of("--gres=gpu:8", "bash train.sh")) == ["0,1,2,3,4,5,6,7"]


def test_submitit_finds_the_variables_unset_that_it_exports():
    """Its `TorchDistributedEnvironment.export` raises an error otherwise."""
    write("../image/a.py", "import os\nprint({'MASTER_ADDR', 'MASTER_PORT', 'RANK', 'WORLD_SIZE'} & set(os.environ))\n")

    assert lines(job_of("-N2", f"srun {sys.executable} a.py")) == ["set()"] * 2


def test_a_script_that_relies_on_the_first_pods_address_gets_it():
    assert lines(job_of("-N2", "srun echo $MASTER_ADDR:$MASTER_PORT")) == ["t-0.t:29500"] * 2


@pytest.mark.parametrize(
    ("before", "expected"),
    [
        ("srun -N2 -n2 -r1", ["2 0 t-1 4 0", "2 1 t-1 4 1"]),
        ("srun -N1 -n1 -w t-2 --gpus=2", ["1 0 localhost 2 0"]),
        ("PET_NNODES=9 NODE_RANK=7 srun -N1 -n1", ["9 0 localhost 4 7"]),
        ("", ["4 0"]),
    ],
)
def test_torchrun_gets_the_shape_of_its_step_unless_the_script_states_one(before, expected):
    asks = "sh -c 'echo $PET_NNODES $PET_NODE_RANK $PET_MASTER_ADDR $PET_NPROC_PER_NODE $NODE_RANK'"

    assert lines(job_of("-N3 --gres=gpu:4", f"{before} {asks}", "--in-first-pod")) == expected


@pytest.mark.parametrize(
    "body", ['if [ "$NODE_RANK" = 1 ]; then evaluate; fi; srun true', "./work ${JOB_COMPLETION_INDEX}"]
)
def test_a_script_that_reads_its_pods_rank_is_refused_until_the_user_chooses(body):
    assert "--in-every-pod" in job_of("-N2", body).refusal
    assert [job_of("-N2", body, flag).done.exit_code for flag in ("--in-every-pod", "--in-first-pod")] == [0, 0]


@pytest.mark.parametrize(
    ("directives", "body"),
    [
        ("-N1", "echo $NODE_RANK"),
        ("-N2", "# $NODE_RANK\nsrun true"),
        ("-N2", "srun sh -c 'echo $NODE_RANK'"),
        ("-N2", "NODE_RANK=${NODE_RANK:-$SLURM_NODEID}; srun echo $NODE_RANK"),
    ],
)
def test_other_mentions_of_the_rank_are_no_obstacle(directives, body):
    job = job_of(directives, body)

    assert (job.done.stderr, job.run()[1]) == ("", 0)


def test_in_every_pod_each_has_its_rank_and_the_jobs_variables():
    job = job_of("-N2", "echo $NODE_RANK $SLURM_NODEID $PET_NNODES $(scontrol show hostnames)", "--in-every-pod")

    assert [lines(job, rank) for rank in (0, 1)] == [["0 0 2 t-0 t-1"], ["1 1 2 t-0 t-1"]]


@pytest.mark.parametrize("call", ["srun true", "scontrol requeue $SLURM_JOB_ID"])
def test_in_every_pod_what_needs_the_others_fails_the_job(call):
    log, code = job_of("-N2", f"{call}; echo ends", "--in-every-pod").run(1)

    assert (code, "every" in log.splitlines()[-1], "ends" in log) == (1, True, False)


@pytest.mark.parametrize(("inner", "code"), [("true", 1), ("srun true", 0)])
def test_a_script_without_srun_succeeds_only_if_something_has_used_the_other_pods(inner, code):
    write("../image/inner.sh", inner)
    job = job_of("-N2", "sh inner.sh")

    log, status = job.run()

    assert ("--in-every-pod" in job.done.stderr, status, "--in-every-pod" in log) == (True, code, bool(code))


def test_a_script_that_has_nothing_left_to_do_may_end_before_its_srun():
    assert job_of("-N2", "exit 0; srun true").run() == ("", 0)


def test_a_script_without_directives_has_srun_and_keeps_its_retries():
    write("t.sh", "srun printenv SLURM_PROCID")
    job = Submitted("--pods 2 t.sh")

    assert (lines(job), job.job["spec"]["backoffLimitPerIndex"]) == (["0", "1"], 3)


def test_a_command_can_run_in_the_first_pod_too():
    assert lines(Submitted("--name t --pods 2 --in-first-pod srun hostname")) == ["t-0", "t-1"]
