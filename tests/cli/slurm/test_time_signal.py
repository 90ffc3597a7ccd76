"""--signal reaches the processes that it reaches in Slurm, and --grace-period sets the pod's."""

import pytest

from tests.cli.container import Submitted, _at_home, skip_time, write  # noqa: F401
from vcsched.cli.update import changes

WAITS = """
import signal, subprocess, sys
signal.alarm(60)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
child = subprocess.Popen([sys.executable, "waits.py", "child"]) if sys.argv[1] == "task" else None
print("up\\n", end="", flush=True)
signal.sigwait([signal.SIGUSR1])
print(sys.argv[1] + " is warned\\n", end="", flush=True)
child and child.wait()
"""


@pytest.fixture(autouse=True)
def _program(_at_home):  # noqa: F811
    write("waits.py", WAITS)


def warned(job, processes, due_s):
    """Return the log and the exit code, if the signal is due `due_s` after the pods' start.

    The runner's clock jumps to that time once `processes` are up, so the test does not depend on their speed.
    """
    with job.gang(age_s=due_s - 1000) as (first, *_):
        assert [first.stdout.readline() for _ in range(processes)] == ["up\n"] * processes
        skip_time(first, 1000)
        return sorted(first.stdout.read().splitlines()), first.wait()


@pytest.mark.slow
def test_the_time_counts_from_the_start_of_the_pod_and_follows_an_update():
    job = Submitted("--file waits.py --time 1h --signal USR1@600 python3 waits.py command")
    changes._limit(job.job["spec"]["template"], changes.TimeChange("+", 36000))

    assert warned(job, 1, 3600 + 36000 - 600) == (["command is warned"], 0)


@pytest.mark.slow
def test_all_processes_of_the_tasks_get_the_signal_and_the_script_goes_on():
    write("t.sh", "#!/bin/bash\n#SBATCH -N2 -t 600 --signal=SIGUSR1@90\nsrun python3 waits.py task && echo ends")

    log, code = warned(Submitted("--file waits.py t.sh"), 4, 36000 - 90)

    assert (log, code) == (["child is warned"] * 2 + ["ends"] + ["task is warned"] * 2, 0)


@pytest.mark.slow
def test_with_b_only_the_script_gets_it():
    body = "trap 'echo script is warned; kill $!; wait $!; exit 5' USR1\nsrun python3 waits.py other 2>/dev/null & wait"
    write("t.sh", f"#!/bin/bash\n#SBATCH -t 600 --signal=B:USR1\n{body}")

    assert warned(Submitted("--file waits.py t.sh"), 1, 36000 - 60) == (["script is warned"], 5)


@pytest.mark.parametrize(
    ("directives", "body", "advice"),
    [
        ("--signal=USR1", "srun a", "give --time"),
        ("-t 1 --signal=USR1@90", "srun a", "90 seconds"),
        ("-t 9 --signal=USR1@90", "python a", "B:USR1@90"),
    ],
)
def test_a_signal_that_would_reach_nobody_gets_a_warning(directives, body, advice):
    write("t.sh", f"#!/bin/sh\n#SBATCH {directives}\n{body}")

    assert advice in Submitted("t.sh").done.stderr


@pytest.mark.parametrize(("option", "seconds"), [("", None), ("--grace-period 5m", 300), ("--grace-period 90", 90)])
def test_the_grace_period_is_that_of_the_pods(option, seconds):
    assert Submitted(f"{option} true").pod.get("terminationGracePeriodSeconds") == seconds


def test_a_job_without_a_grace_period_is_refused():
    assert "--grace-period" in Submitted("--grace-period 0 true").refusal
