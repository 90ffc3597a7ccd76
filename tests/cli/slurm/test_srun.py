"""A pod's `srun` and `scontrol` run the common forms, and any other fails the job."""

import os
import re
import shutil
import signal
from pathlib import Path

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.slurm.steps import job_of, lines, pod_names
from tests.cli.stopping import stopped
from vcsched.cli.submit import command, launcher

__all__ = ["pod_names"]

pytestmark = pytest.mark.slow
HEAD = 'head=$(scontrol show hostnames "$SLURM_JOB_NODELIST" | head -n 1)\n'


@pytest.mark.parametrize("shell", [each for each in ("bash", "dash", "busybox") if shutil.which(each)])
def test_each_pod_runs_its_tasks_in_an_image_with_any_shell(shell, tmp_path, monkeypatch):
    for name in ("cat", "chmod", "ln", "mkdir", "mkfifo", "readlink", "rm", "sleep", "env", "echo", "grep", "sh"):
        (tmp_path / "bin" / name).symlink_to(shutil.which(shell if name == "sh" or shell == "busybox" else name))
    body = "srun -ul -K1 -c2 --cpu_bind cores sh -c 'echo $SLURM_LOCALID $CUDA_VISIBLE_DEVICES \"$1\"' - 'a  $b *'"
    job = job_of("-N2 -n5 --gpus-per-task=2", body, first_line="#!/bin/sh")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))

    assert lines(job, 0) == ["0: 0 0,1 a  $b *", "1: 1 2,3 a  $b *", "2: 2 4,5 a  $b *"]
    assert lines(job, 1) == ["3: 0 0,1 a  $b *", "4: 1 2,3 a  $b *"]


@pytest.mark.parametrize("directives", ["-N2 -C gpu", "-p GPU-large --gres=tmp:1G"])
def test_a_script_for_whole_gpu_nodes_runs_with_a_warning_that_it_gets_no_gpu(directives):
    jobs = [job_of(directives, "srun printenv SLURM_GPUS_ON_NODE", each) for each in ("", "--gpus 0", "--gpus 2")]

    assert [lines(job) for job in jobs] == [["0"], ["0"], ["2"]]
    assert [bool(re.search("get no GPU.*give --gpus", job.done.stderr)) for job in jobs] == [True, False, False]


@pytest.mark.parametrize("directives", ["-C gpu -G 1", "-p gpu --gres=gpu:0", "-p no-gpu", "-C nogpu"])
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
    monkeypatch.setattr(command, "ask", lambda *_: [{"starts": False, "never": never}])

    said = job_of(directives, "srun true", options).done.stderr

    assert (never in said, re.findall(r"give --pods (\d+)", said)) == (True, pods)


def test_tasks_divide_the_devices_that_the_container_was_given():
    job = job_of("-n2 --gpus-per-task=1", "srun printenv CUDA_VISIBLE_DEVICES", "-e CUDA_VISIBLE_DEVICES=GPU-a,GPU-b")

    assert lines(job) == ["GPU-a", "GPU-b"]


@pytest.mark.parametrize(
    ("asks", "answer"),
    [
        ("echo $head", "t-0"),
        ('srun --nodes=1 --ntasks=1 -w "$head" hostname --ip-address', "10.1.0.7"),
        ("srun -N1 -n1 -w $head bash -c \"hostname -I | cut -d' ' -f1\"", "10.1.0.7"),
        ("srun -N1 -n1 /bin/hostname", "t-0"),
        ("srun -N1 -n1 -w t-2 hostname -s", "t-2"),
        ("getent ahosts $head | cut -d' ' -f1", "10.1.0.7"),
        ("echo $(hostname) $HOSTNAME $SLURMD_NODENAME $(hostname -i)", "t-0 t-0 t-0 10.1.0.7"),
        ("echo $(srun hostname)", "t-0 t-0 t-1 t-2"),
        ("srun hostname", "t-1"),
        ("srun --version | cut -d. -f1", "slurm 22"),
        ("echo $SLURM_TMPDIR", "/tmp"),
        ("srun -n3 --nodelist=$(scontrol show hostnames | paste -sd,) printenv SLURM_PROCID", "1"),
        ("srun bash -c 'echo $(hostname) $HOSTNAME $(scontrol show hostname $SLURM_NODELIST)'", "t-1 t-1 t-0 t-1 t-2"),
        ("echo $(scontrol show hostnames) $(scontrol show hostnames a,b)", "t-0 t-1 t-2 a b"),
        ("scontrol show job $SLURM_JOB_ID | grep -o 'Num.*'", "NumNodes=3 NumTasks=4"),
    ],
)
def test_the_second_pod_learns_what_slurm_tells_the_script(asks, answer):
    job = job_of("-N3 -n4", f"{HEAD}srun true\n{asks}")

    assert (lines(job, 1), job.pod["dnsConfig"]) == ([answer], {"searches": ["t.default.svc.cluster.local"]})


def test_the_first_pod_gives_its_address_as_one_word_as_the_others_do():
    job = job_of("-N2", 'echo "[$(srun -N1 -n1 hostname -I)]"')

    (own,), (other,) = lines(job, 0), lines(job, 1)

    assert (" " in own, other) == (False, "[10.1.0.7]")


def test_a_reader_that_takes_only_the_first_name_does_not_fail_the_script():
    assert lines(job_of("-N 20000", f"set -eo pipefail\n{HEAD}echo $head")) == ["t-0"]


def test_the_name_stands_for_the_address_of_a_pod_that_does_not_appear(monkeypatch):
    monkeypatch.setattr(launcher, "LOOKUPS", 1)

    assert lines(job_of("-N2", "srun -N1 -n1 -w t-1 hostname -i")) == ["t-1"]


def test_a_script_without_srun_has_the_name_and_rank_of_its_own_pod():
    job = job_of("-N2", "echo no srun on $(hostname) $SLURM_NODEID $SLURM_PROCID $(scontrol show hostnames)")

    assert lines(job, 1) == ["no srun on t-1 1 1 t-0 t-1"]


def test_a_task_of_an_array_is_the_only_node_of_its_job():
    job = job_of("-a 5,9 -n2", f"{HEAD}srun -w $head sh -c 'echo $SLURM_NODELIST $SLURM_PROCID $SLURM_ARRAY_TASK_ID'")

    assert lines(job, 1) == ["t-1 0 9", "t-1 1 9"]


@pytest.mark.parametrize(
    ("array", "options", "task"), [("0", "", "0"), ("7-7%1", "--pods 2", "7"), ("1-9", "--array 4-4", "4")]
)
def test_an_array_of_one_task_may_have_several_nodes(array, options, task, tmp_path):
    body = "srun echo $NODE_RANK $((SLURM_JOB_ID - SLURM_ARRAY_JOB_ID)) $SLURM_ARRAY_TASK_{ID,MIN,MAX,COUNT}"
    job = job_of(f"-N2 -a {array} -o {tmp_path}/%2a.log", body, f"--volume d:{tmp_path} {options}")

    assert ([job.run(rank)[1] for rank in (0, 1)], job.job["spec"]["maxFailedIndexes"]) == ([0, 0], 0)
    for rank in (0, 1):
        assert f"{rank} 0 {task} {task} {task} 1" in (tmp_path / f"0{task}-{rank}.log").read_text().splitlines()


def test_an_array_of_several_tasks_with_several_nodes_is_refused_with_the_option_for_one_task():
    assert "--array 3-3" in job_of("-N2 -a 3-5", "srun true").refusal


def test_all_pods_draw_the_same_random_numbers():
    job = job_of("-N2", "port=$((RANDOM % 9999))\nsrun echo $port $RANDOM $RANDOM $LINENO")

    (first,), (second,) = lines(job, 0), lines(job, 1)

    assert (first, first.split()[1] != first.split()[2], first.split()[3]) == (second, True, "4")


@pytest.mark.parametrize(
    ("first_line", "body"),
    [
        ("#!/bin/bash -l", "srun echo ran"),
        ("#!/bin/bash -eu", "PATH=$PWD\nsrun /bin/echo ran"),
        ("#!/bin/sh", "PATH=$PWD\nsrun /bin/echo ran"),
        ("#!/bin/bash", "f() { echo ran; }; export -f f; srun bash -c f"),
        ("#!/bin/bash", "echo 'echo ran' >p; chmod +x p; srun p"),
        ("#!/bin/bash", "echo 's''run echo ran' >inner.sh; bash inner.sh"),
        ("#!/bin/bash", "srun sh <<END\necho ran\nEND"),
        ("#!/bin/bash", "srun --export=ALL,A=ran -D / printenv A"),
        ("#!/bin/bash", "srun -o 'o-%x-%2t' sh -c 'echo ran >&2'; cat o-t-00 o-t-01"),
        ("#!/bin/bash", "srun true\nsrun echo ran"),
        ("#!/bin/bash", "srun sh -c 'true && : && echo ran'"),
        ("#!/usr/bin/env python3", "import os; os.system('srun echo ran')"),
    ],
)
def test_both_tasks_run_however_the_script_calls_srun(first_line, body, tmp_path):
    assert lines(job_of("-n2", body, f"-e HOME={tmp_path}", first_line)) == ["ran", "ran"]


def test_a_script_without_directives_has_srun_and_keeps_its_retries():
    write("t.sh", "srun printenv SLURM_PROCID")
    job = Submitted("--pods 2 t.sh")

    assert (lines(job, 1), job.job["spec"]["backoffLimitPerIndex"]) == (["1"], 3)


@pytest.mark.parametrize(
    ("body", "code"),
    [
        ("srun sh -c 'exit $((SLURM_PROCID * 3))'", 6),
        ("srun -K sh -c '[ $SLURM_PROCID = 1 ] && exit 7; sleep 600'", 7),
        ("srun false || true", 0),
        ("srun absent; echo ends", 1),
        ("srun bash -c absent; echo ends", 1),
        ("srun absent; srun true", 0),
    ],
)
def test_the_job_ends_with_its_script_unless_the_last_step_has_not_started(body, code):
    assert job_of("-n3", body).run()[1] == code


@pytest.mark.parametrize(
    ("call", "named"),
    [
        ("srun --multi-prog a.conf", "--multi-prog"),
        ("srun -N1 -n1 touch ran", "--nodes=1"),
        ("srun -w t-1 touch ran", "--nodes=1"),
        ("srun -n1 bash -c 'hostname; touch ran'", "--ntasks=1"),
        ("srun -n2 touch ran : -n2 touch ran", "heterogeneous step"),
        ("srun -N3 touch ran", "--nodes=3"),
        ("srun -w gpu17 hostname", "gpu17"),
        ("srun -n many touch ran", "-n many"),
        ("srun --mpi=pmix touch ran", "mpirun -np 4"),
        ("X=--mpi=pmi2; srun $X touch ran", "`srun --mpi=pmi2 touch`"),
        ("srun --gpus-per-task=1 touch ran", "0 GPUs"),
        ("srun -m cyclic touch ran", "cyclic"),
        ("srun --export=NONE touch ran", "--export=NONE"),
        ("srun srun touch ran", "another step"),
        ("srun", "no command"),
        ("srun -N2 --input none /opt/mpi/bin/hydra_pmi_proxy --rmk slurm", "MPIJob"),
        ("for node in $(scontrol show hostnames); do ssh $node touch ran & done; wait", "`ssh t-"),
        ("ssh -qp 22 -o BatchMode=yes ada@t-1.t touch ran", "`ssh t-1.t`"),
        ("scontrol requeue 1", "scontrol requeue 1"),
        ("scontrol show hostnames 'a[1-2]'", "a[1-2]"),
    ],
)
def test_any_other_form_fails_the_job_with_its_name_and_ends_the_script(call, named):
    write("call", call)
    job = job_of("-N2 -n4", "sh call 2>/dev/null || true\ntouch ran", f"--workdir {os.getcwd()}")

    log, code = job.run()

    assert (code, named in log.splitlines()[-1], Path("ran").exists()) == (1, True, False), log


def test_ssh_to_the_address_of_a_pod_fails_the_job(tmp_path):
    write(tmp_path / "bin/getent", '#!/bin/sh\n[ "$*" = "hosts 10.1.0.7" ] && echo "10.1.0.7   t-0.t.default"', 0o755)

    log, code = job_of("-N2", "ssh 10.1.0.7 true; echo ends").run()

    assert (code, "`ssh 10.1.0.7` is not supported" in log) == (1, True), log


@pytest.mark.parametrize("arguments", ["-l t-1 archive ls t-0", "t-store", "10.9.9.9", "-V"])
def test_ssh_to_another_host_is_that_of_the_image(arguments, tmp_path):
    write(tmp_path / "bin/ssh", '#!/bin/sh\necho "$@"', 0o755)

    assert lines(job_of("-N2", f"srun ssh {arguments}")) == [arguments]


@pytest.mark.parametrize(
    ("body", "code"),
    [("until ssh t-1 true; do sshd; done", 0), ("sshd; ssh t-1 exit 3", 3), ("ssh t-1 true & wait; srun true", 1)],
)
def test_a_script_can_log_in_to_its_nodes_once_it_has_started_a_server(body, code, tmp_path):
    write(tmp_path / "bin/sshd", "#!/bin/sh\n: >listens", 0o755)
    write(tmp_path / "bin/ssh", '#!/bin/sh\n[ -e listens ] || exit 255\nshift; "$@"', 0o755)

    log, status = job_of("-N2", body).run()

    assert (status, "`ssh t-1` is not supported" in log) == (code, code == 1), log


def test_a_script_that_outlives_a_refusal_is_killed_after_the_grace_period():
    log, code = job_of("-N1", "trap '' TERM; o=--pty; srun $o bash & sleep 600", "--grace-period 1").run()

    assert (code, "--pty" in log) == (1, True)


def test_the_reason_is_kept_with_the_output(tmp_path):
    job = job_of("-N1", "o=--pty; srun $o bash", f"--volume d:{tmp_path} --log-dir {tmp_path}")

    assert (job.run()[1], "--pty" in (tmp_path / "t-0.log").read_text()) == (1, True)


def test_steps_that_may_overlap_run_at_once():
    body = "mkfifo p; srun --overlap cat p & srun sh -c 'echo met >p'; wait"

    assert lines(job_of("-n1", body)) == ["met"]


@pytest.mark.parametrize(
    ("body", "named"),
    [
        ("srun -c 2 \\\n --container-image=a python t.py", "t.sh:3: `srun --container-image`"),
        ("true\nfor i in 1 2; do srun -N1 -n1 --exclusive ./a $i & done", "t.sh:4: `srun --nodes=1 ./a`"),
        ('x="$(srun -n 1 date)"', "--ntasks=1 date"),
        ("time srun -c $((2 * 2)) --mpi=pmix -n 4 ./a", "`mpirun -np 4` with `#SBATCH --nodes=1 --ntasks=4`"),
        ("srun --export=NONE ./a", "--export"),
        ("srun -n2 echo A : -n2 echo B", "t.sh:3: `srun … : …`, a heterogeneous step"),
        ("srun $FIRST \\\n : $SECOND", "heterogeneous step"),
        ('for i in 1 2; do\n srun ./a "$i" >log 2>&1 &\ndone; wait', "t.sh:4: steps at the same time"),
        ("srun ./a &\nsrun ./b", "t.sh:3: steps at the same time"),
        ("/usr/bin/srun ./a", "/usr/bin/srun"),
        ("again() { scontrol requeue $SLURM_JOB_ID; }", "--retries"),
    ],
)
def test_submit_refuses_the_forms_that_it_sees_unless_it_is_forced(body, named):
    assert named in job_of("-N2", body).refusal
    assert named in job_of("-N2", body, "--force").done.stderr


@pytest.mark.parametrize(
    "body",
    [
        'echo "srun --pty bash enters a node"',
        "echo 'use\nsrun --pty bash'",
        "cat <<END\nsrun --pty bash\nEND",
        "# srun --pty bash",
        "for i in 1 2; do srun ./a & wait; done; srun ./a && srun ./b",
        'srun ./a &\necho "srun has started, and is not done"\nwait',
        "srun $OPTIONS ./a --pty",
        "srun echo 'a : b' c: || :",
        "srun ./a -n 1 --multi-prog",
        "srun bash -c '\n./a --pty'",
        'ip="$(srun -N1 -n1 -w "$head" hostname -i)"',
        "srun -N $SLURM_NNODES -n ${N:-2} -ul ./a",
    ],
)
def test_submit_takes_what_is_only_text_or_may_work(body):
    done = job_of("-N2", body).done

    assert (done.exit_code, "t.sh:" in done.stderr) == (0, False), done.stderr


@pytest.mark.parametrize(
    "body",
    [
        'if [ -n "$SERVE" ]; then\n srun -N1 -n1 ./serve\nfi',
        "case $1 in serve) srun -N1 -n1 ./serve;; esac",
        "again() { scontrol requeue $SLURM_JOB_ID; }; trap again USR1",
    ],
)
def test_a_form_that_the_script_may_not_get_to_has_only_a_warning(body):
    job = job_of("-N2", f"{body}\nsrun echo ran")

    assert ("not supported" in job.done.stderr, lines(job)) == (True, ["ran"])
    assert "--pty" in job_of("-N2", f"{body}\nsrun --pty bash").refusal


@pytest.mark.parametrize(
    ("port", "is_replaced"),
    [
        ("$(shuf -i 2000-60000 -n 1) # any", True),
        ("\"$(python3 -c 'import random; print(random.randrange(60000))')\"", True),
        ("`expr 2000 + $RANDOM`", True),
        ("$((RANDOM + 2000))", False),
        ("$(expr 10000 + $SLURM_JOBID % 99)", False),
    ],
)
def test_all_pods_have_the_same_port_however_the_script_picks_it(port, is_replaced):
    job = job_of("-N2", f"export MASTER_PORT={port}\nsrun printenv MASTER_PORT")

    assert (lines(job, 0), "t.sh:3:" in job.done.stderr) == (lines(job, 1), is_replaced)


@pytest.mark.parametrize(
    ("directives", "line", "is_warned_of"),
    [
        ("-N2", "export MASTER_ADDR=10.20.0.5 # the first node", True),
        ("-N2", "MASTER_ADDR='gpu-17.site.example'; export MASTER_ADDR", True),
        ("-N2", 'MASTER_ADDR="localhost" srun true', True),
        ("-N1", "MASTER_ADDR=localhost", False),
        ("-N2", "MASTER_ADDR=t-0.t", False),
        ("-N2", "MASTER_ADDR=$(hostname)", False),
        ("-N2", 'MASTER_ADDR="node$first"', False),
        ("-N2", "# MASTER_ADDR=gpu17", False),
    ],
)
def test_a_fixed_master_address_has_a_warning_in_a_job_with_several_nodes(directives, line, is_warned_of):
    done = job_of(directives, line).done

    assert (done.exit_code, "t.sh:3: MASTER_ADDR=" in done.stderr) == (0, is_warned_of)


def test_a_port_that_shares_its_line_is_left_as_it_is_with_a_warning():
    job = job_of("-N2", "PORT=$(shuf -i 1-1); A=$(echo 2)\nsrun echo $PORT $A")

    assert (lines(job), "t.sh:3:" in job.done.stderr) == (["1 2"], True)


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
