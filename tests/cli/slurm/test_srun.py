"""`srun` starts tasks in all pods. What it does not support fails the job. `test_same_results.py` has Slurm's cases."""

import os
import re
import signal
import sys
from pathlib import Path

import pytest

from tests.cli.container import _at_home, write  # noqa: F401
from tests.cli.slurm.steps import job_of, lines, pod_names  # noqa: F401
from tests.cli.stopping import stopped
from vcsched.cli.submit import dry_run
from vcsched.kube import keys

pytestmark = pytest.mark.slow
HEAD = 'head=$(scontrol show hostnames "$SLURM_JOB_NODELIST" | head -n 1)\n'


@pytest.mark.parametrize("directives", ["-N2 -C gpu", "-p GPU-large --gres=tmp:1G"])
def test_a_script_for_whole_gpu_nodes_runs_with_a_warning_that_it_gets_no_gpu(directives):
    jobs = [job_of(directives, "srun printenv SLURM_GPUS_ON_NODE", each) for each in ("", "--gpus 0", "--gpus 2")]

    assert [lines(job)[0] for job in jobs] == ["0", "0", "2"]
    assert [bool(re.search("get no GPU.*give --gpus", job.done.stderr)) for job in jobs] == [True, False, False]


@pytest.mark.parametrize("directives", ["-C gpu -G 1", "-p gpu --gres=gpu:0", "-p no-gpu", "-C cpu"])
def test_a_script_that_states_its_gpus_or_wants_none_has_no_warning(directives):
    done = job_of(directives, "true").done

    assert (done.exit_code, "no GPU" in done.stderr) == (0, False)


@pytest.mark.parametrize(
    ("directives", "options", "pods"),
    [
        ("--gpus=8 --gpus-per-task=1", "", ["2"]),
        ("-n6 --gpus-per-task=1", "", ["2"]),
        ("-n3 --gpus-per-task=3", "", ["3"]),
        ("--gpus=8 -N1", "", []),
        ("--gres=gpu:8", "", []),
        ("-n1 --gpus-per-task=8", "", []),
        ("-n1 --gpus=8", "", []),
        ("--gpus=8 -a 1-2", "", []),
        ("--gpus=8", "--gpus 8", []),
    ],
)
def test_a_total_of_gpus_that_no_node_has_is_refused_with_the_pods_that_fit(directives, options, pods, monkeypatch):
    never = "each pod needs nvidia.com/gpu 8; the largest node has 4"
    monkeypatch.setattr(
        dry_run, "ask", lambda *_: [{"starts": False, "never": never, "largestNode": {keys.NVIDIA_GPU: 4}}]
    )

    said = job_of(directives, "srun true", options).done.stderr

    assert (never in said, re.findall(r"give --pods (\d+)", said)) == (True, pods)


def test_tasks_divide_the_devices_that_the_container_was_given():
    job = job_of("-n2 --gpus-per-task=1", "srun printenv CUDA_VISIBLE_DEVICES", "-e CUDA_VISIBLE_DEVICES=GPU-a,GPU-b")

    assert lines(job) == ["GPU-a", "GPU-b"]


def test_a_task_of_an_array_is_the_only_node_of_its_job():
    job = job_of("-a 5,9 -n2", f"{HEAD}srun -w $head sh -c 'echo $SLURM_NODELIST $SLURM_PROCID $SLURM_ARRAY_TASK_ID'")

    assert lines(job, 1) == ["t-1 0 9", "t-1 1 9"]


def test_an_array_of_several_tasks_with_several_nodes_is_refused_with_the_option_for_one_task():
    assert "--array 3-3" in job_of("-N2 -a 3-5", "srun true").refusal


@pytest.mark.parametrize(
    ("body", "code"),
    [
        ("srun sh -c 'exit $((SLURM_PROCID * 3))'", 6),
        ("srun -K sh -c '[ $SLURM_PROCID = 1 ] && exit 7; sleep 600'", 143),
        ("srun false || true", 0),
        ("srun absent; echo ends", 1),
        ("srun bash -c absent; echo ends", 1),
        ("srun absent; srun true", 0),
    ],
)
def test_the_job_ends_with_its_script_unless_the_last_step_has_not_started(body, code):
    assert job_of("-n3", body).run()[1] == code


def test_a_script_that_outlives_a_refusal_is_killed_after_the_grace_period():
    log, code = job_of("-N1", "trap '' TERM; o=--pty; srun $o bash & sleep 600", "--grace-period 1").run()

    assert (code, "--pty" in log) == (1, True)


def test_the_reason_is_kept_with_the_output(tmp_path):
    job = job_of("-N1", "o=--pty; srun $o bash", f"--volume d:{tmp_path} --log-dir {tmp_path}")

    assert (job.run()[1], "--pty" in (tmp_path / "t-0.log").read_text()) == (1, True)


@pytest.mark.parametrize(
    ("script", "code"),
    [
        ("srun python3 saves.py; echo next step", 143),
        ("srun bash -c 'python3 saves.py; echo next step'", 143),
        ("exec srun python3 saves.py", 3),
        ("trap 'kill $!; wait $!; exit $?' TERM; srun python3 saves.py & wait", 3),
    ],
)
def test_a_task_gets_sigterm_once_and_its_grace_period(script, code):
    assert stopped(script) == (code, "with its worker")


@pytest.mark.parametrize("sent", [signal.SIGUSR1, signal.SIGINT])
def test_a_trap_can_forward_a_signal_through_srun(sent):
    name = sent.name.removeprefix("SIG")
    write(
        "waits.py",
        f"import signal as s\ns.pthread_sigmask(s.SIG_BLOCK, [{sent}])\nprint('up', flush=True)\ns.sigwait([{sent}])",
    )
    body = f"trap 'kill -{name} $!; wait $!; exit $((5 + $?))' {name}\nset -m; srun python3 waits.py & wait"

    with job_of("-n2", body, "--file waits.py").start() as process:
        assert [process.stdout.readline() for _ in range(2)] == ["up\n"] * 2
        process.send_signal(sent)

        assert process.wait(60) == 5


@pytest.mark.parametrize(
    ("asks", "answer"),
    [
        ("echo $head $(hostname) $HOSTNAME $SLURMD_NODENAME", "t-0 t-0 t-0 t-0"),
        (
            "srun -N1 -n1 -w t-2 sh -c 'echo $(hostname) $JOB_COMPLETION_INDEX $(scontrol show hostnames)'",
            "t-2 2 t-0 t-1 t-2",
        ),
        ("echo $(srun hostname | sort)", "t-0 t-0 t-1 t-2"),
        ("echo $(srun --ntasks-per-node=1 hostname | sort)", "t-0 t-1 t-2"),
        ("srun -N1 -n1 -w t-1 srun -N1 -n1 -w t-2 hostname", "t-2"),
        ("srun -N1 -n1 -ul -K1 -c2 --cpu_bind cores --mem=1G --mpi=pmix echo 'a  $b *'", "0: a  $b *"),
        ("echo t-1 >nodes; srun -N1 -n1 -F nodes hostname", "t-1"),
        ("srun --version | cut -d. -f1", "slurm 22"),
        ("echo $SLURM_TMPDIR", "/tmp"),
        ("scontrol show node t-1 | grep -c NodeAddr=127", "1"),
        ("scontrol show config 2>/dev/null || echo unknown", "unknown"),
    ],
)
def test_the_script_learns_what_it_asks(asks, answer):
    job = job_of("-N3 -n4", f"{HEAD}srun true\n{asks}")

    assert (lines(job), job.pod["dnsConfig"]) == ([answer], {"searches": ["t.default.svc.cluster.local"]})


def test_a_reader_that_takes_only_the_first_line_does_not_fail_the_script():
    body = "set -eo pipefail; scontrol show hostnames 'n[1-50000]' | head -n 1; srun seq 99999 | head -n 1"

    assert lines(job_of("-n2", body)) == ["1", "n1"]


def test_a_step_is_ended_at_its_own_time_limit():
    assert job_of("-n2", "srun --time 0:01 sleep 600").run()[1] == 143


def test_the_last_line_of_a_task_is_not_lost_behind_a_filter_and_what_it_leaves_behind_is_killed():
    body = "srun bash -c 'exec > >(sleep 0.2; cat); (sleep 600 & echo $! >pid); echo last'; sleep 0.2; kill $(cat pid)"

    log, code = job_of("-n1", body).run()

    assert (log.splitlines()[0], code) == ("last", 1)


def test_a_step_that_ends_with_the_script_is_not_called_a_failure():
    task = "bash -c 'trap \"exit 1\" TERM; : >up.$SLURM_PROCID; sleep 600 & wait'"
    body = f"srun {task} 2>/dev/null & until [ -e up.0 -a -e up.1 ]; do sleep 0.05; done"

    assert job_of("-N2", body).run() == ("", 0)


@pytest.mark.parametrize(("flags", "user"), [("", "vcsched" if os.getuid() else "root"), ("-e USER=ada", "ada")])
def test_the_script_and_its_tasks_have_a_user_s_name(flags, user):
    assert lines(job_of("-n1", "set -u; echo $USER; srun printenv USER", flags)) == [user] * 2


def test_a_success_after_a_failed_step_is_pointed_out():
    log, code = job_of("-n1", "srun false; echo END").run()

    assert (code, "its last `srun` ended with 1" in log.splitlines()[-1]) == (0, True)


@pytest.mark.parametrize(
    ("array", "options", "task"), [("0", "", "0"), ("7-7%1", "--pods 2", "7"), ("1-9", "--array 4-4", "4")]
)
def test_an_array_of_one_task_may_have_several_nodes(array, options, task):
    body = (
        "srun sh -c 'echo $NODE_RANK' $((SLURM_JOB_ID - SLURM_ARRAY_JOB_ID)); echo $SLURM_ARRAY_TASK_{ID,MIN,MAX,COUNT}"
    )
    job = job_of(f"-N2 -a {array} -o %2a.log", body, options)

    assert (job.run()[1], job.job["spec"]["maxFailedIndexes"]) == (0, 0)
    assert set(Path(f"../image/0{task}.log").read_text().splitlines()) == {"0", "1", f"{task} {task} {task} 1"}


@pytest.mark.parametrize(
    ("first_line", "body"),
    [
        ("#!/bin/sh", "srun echo ran"),
        ("#!/bin/bash", "echo 'echo ran' >p; chmod +x p; srun p"),
        ("#!/bin/bash", "srun sh <<END\necho ran\nEND"),
        ("#!/bin/bash", "srun --export=ALL,A=ran -D / printenv A"),
        ("#!/bin/bash", "export SLURM_EXPORT_ENV=NONE A=no; srun sh -c 'echo ${A-ran}'"),
        ("#!/bin/bash", "env api-key=ran srun printenv api-key"),
        ("#!/bin/bash", "srun -o 'new/o-%x-%2t' sh -c 'echo ran >&2'; cat new/o-t-00 new/o-t-01"),
        ("#!/bin/bash", "srun sh -c 'true && : && echo ran'"),
        ("#!/bin/bash", "export PYTHONHOME=/nowhere PYTHONPATH=/nowhere; srun echo ran"),
        ("#!/usr/bin/env python3", "import os; os.system('srun echo ran')"),
    ],
)
def test_both_tasks_run_however_the_script_calls_srun(first_line, body):
    assert lines(job_of("-N2", body, first_line=first_line)) == ["ran", "ran"]


def test_bytes_that_are_no_text_reach_a_task_as_they_are():
    body = "export A=$'\\xff\\xe4'; srun sh -c 'printf %s \"$A$0\" | od -An -tx1; echo ${LC_CTYPE-none}' $'\\xfe'"

    assert lines(job_of("-n1", body)) == [" ff e4 fe", "none"]


@pytest.mark.parametrize(
    ("call", "named"),
    [
        ("srun --multi-prog a.conf", "--multi-prog"),
        ("srun --container-image=a touch ran", "--image"),
        ("srun --pty bash", "vcsched shell"),
        ("srun -n2 touch ran : -n2 touch ran", "heterogeneous step"),
        ("srun -N3 touch ran", "--nodes=3"),
        ("srun -w gpu17 touch ran", "gpu17"),
        ("srun -w '' touch ran", "names no node"),
        ("srun -x t-0,t-1 touch ran", "--exclude"),
        ("srun -n many touch ran", "--ntasks=many"),
        ("srun -n0 touch ran", "above 0"),
        ("srun --gpus-per-task=1 touch ran", "each pod has 0"),
        ("srun -m plane=2 touch ran", "plane"),
        ("srun --jobid=1 touch ran", "another job"),
        ("srun -o /dev/null/o touch ran", "cannot write"),
        ("srun", "no command"),
        ("srun -N1 -n1 -w t-1 srun --bcast touch ran", "--bcast"),
        ("scontrol requeue 1", "scontrol requeue 1"),
        ("scontrol update JobId=$SLURM_JOB_ID TimeLimit=9", "scontrol update"),
        ("scancel $SLURM_JOB_ID", "scancel"),
        ("sbatch call", "--after"),
    ],
)
def test_any_other_form_fails_the_job_with_its_name_and_ends_the_script(call, named):
    write("../image/call", call)

    log, code = job_of("-N2 -n4", "sh call 2>/dev/null || true\ntouch ran").run()

    assert (code, named in log.splitlines()[-1], Path("../image/ran").exists()) == (1, True, False), log


@pytest.mark.parametrize("variable", ["PMI_PORT", "PMIX_SERVER_URI41"])
@pytest.mark.parametrize(("options", "code"), [("-n2", 1), ("-n2 --mpi=pmix", 1), ("-n2 --mpi=none", 0), ("-n1", 0)])
def test_tasks_that_start_mpi_do_not_each_run_as_the_only_rank(variable, options, code):
    """The program looks for its process manager as MPICH or Open MPI does, and runs alone if it finds none."""
    write(
        "../image/mpi.py",
        f"import os, socket\nif address := os.environ.get('{variable}'):\n"
        "    socket.create_connection(address.rpartition('/')[2].split(':')).recv(1)\nprint('rank 0 of 1')",
    )

    log, status = job_of("-n2", f"srun {options} {sys.executable} mpi.py; true").run()

    assert (status, "mpirun" in log, "rank 0 of 1" in log) == (code, bool(code), not code)


def test_mpich_below_its_own_launcher_need_not_choose_between_two_managers():
    assert job_of("-n2", "srun printenv MPIR_CVAR_PMI_VERSION").run() == ("1\n1\n", 0)
