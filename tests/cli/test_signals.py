"""SIGTERM reaches the program of a shell script once, and the container lasts until that has saved its work."""

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.stopping import stopped

SIGWAITS = """
import os, signal, time
signal.alarm(60)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print("up", flush=True)
signal.sigwait([signal.SIGTERM])
time.sleep(0.1)
print("saving", flush=True)
open(os.environ["SAVED"], "w").write("saved")
"""
LAUNCHES = """
import signal, subprocess, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
child = subprocess.Popen(sys.argv[1:], preexec_fn=lambda: signal.pthread_sigmask(signal.SIG_SETMASK, []))
signal.sigwait([signal.SIGTERM])
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "code"),
    [
        ("python3 saves.py; echo next step", 143),
        ("timeout 60 sh -c 'python3 saves.py wrapped; echo next step' & wait", 143),
        ("python3 saves.py | tee log", 143),
        ("python3 saves.py 2>&1 | grep --line-buffered -v Warn | sed -u s/x/y/", 143),
        ('python3 saves.py | while read l; do echo "$l"; done; echo next step', 143),
        ('trap : EXIT; python3 saves.py | cat | while read l; do echo "$l"; done', 143),
        ("exec > >(cat); python3 saves.py; echo next step", 143),
        ("(trap '' PIPE TERM; yes 2>&-) | while read l; do python3 saves.py; echo next step; done", 143),
        ("(trap '' TERM; exec yes) | python3 saves.py", 143),
        ("trap 'echo clean' EXIT; python3 saves.py; echo next step", 143),
        ("trap 'echo clean' EXIT; python3 saves.py & wait; echo next step", 143),
        ("trap 'echo clean; exit 5' TERM; python3 saves.py & wait", 5),
        ("trap 'wait $!; exit $?' TERM; python3 saves.py & wait", 3),
        ("trap 'exit 5' TERM; timeout 60 python3 saves.py wrapped & wait", 5),
        pytest.param("python3 saves.py | { cat; exec sleep 600; }", 143, marks=pytest.mark.slow),
        ("yes | python3 saves.py", 143),
        ("trap : TERM; python3 saves.py; exit $?", 3),
    ],
)
def test_every_program_of_a_script_gets_sigterm_and_its_grace_period(script, code):
    assert stopped(script) == (code, "with its worker")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trap", "then", "code"),
    [
        ("'kill -TERM $pid; : >forwarded; wait $pid; exit $?' TERM", "wait", 3),
        ("'sleep 0.3; kill $pid; : >forwarded; exit 5' TERM", "wait", 5),
        ("'kill $pid; : >forwarded' EXIT", "wait", 143),
        ("'trap : TERM; kill 0; : >forwarded; wait; exit 5' TERM", "wait", 5),
        ("'kill $pid; : >forwarded; exit 5' TERM", "while :; do sleep 0.2; done", 5),
    ],
)
def test_a_trap_that_forwards_sigterm_does_not_interrupt_the_checkpoint(trap, then, code):
    script = f"trap {trap}; python3 saves.py late & pid=$!; : >ready; {then}"

    assert stopped(script) == (code, "with its worker")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "code"),
    [
        ("python3 saves.py", 143),
        ("set -e; python3 saves.py | tee log", 143),
        ("sh -c 'python3 saves.py; echo next step'", 143),
        ("exec > >(trap '' TERM; cat); python3 saves.py", 143),
        ("trap 'exit $?' TERM; python3 saves.py", 3),
        ("trap 'wait $!; exit 143' TERM; python3 saves.py & wait", 143),
        ("trap ': >forwarded; wait $!; exit 5' TERM; : >ready; python3 saves.py late & wait", 5),
    ],
)
def test_an_exit_trap_copies_the_checkpoint_that_is_saved_after_sigterm(script, code):
    copies = "kept=$SAVED SAVED=scratch; trap 'cp scratch \"$kept\"' EXIT"

    assert stopped(f"{copies}; {script}; echo next step") == (code, "with its worker")


@pytest.mark.slow
@pytest.mark.parametrize("line", ["bash t.sh", "--volume d:{0} --log-dir {0} t.sh"])
def test_that_holds_for_a_sent_file_and_with_kept_output(tmp_path, line):
    assert stopped("python3 saves.py; echo next step", line.format(tmp_path)) == (143, "with its worker")


def test_after_exec_the_program_stops_its_own_workers():
    assert stopped("exec python3 saves.py") == (3, "with its worker")


@pytest.mark.slow
def test_a_program_in_sigwait_keeps_its_pipe():
    assert stopped("python3 saves.py | tee log", program=SIGWAITS) == (143, "saved")


@pytest.mark.slow
@pytest.mark.parametrize("then", ["child.terminate(); child.wait()", "sys.exit()"])
def test_the_program_of_a_launcher_gets_one_sigterm_whether_or_not_that_forwards_it(then):
    write("launch.py", LAUNCHES + then)

    code, saved = stopped("python3 launch.py python3 saves.py | tee log")

    assert code == 143
    assert saved == "with its worker" or "exit" in then


@pytest.mark.slow
@pytest.mark.parametrize("logs", ["", "--volume d:{0} --log-dir {0}"])
@pytest.mark.parametrize("line", ["t.sh", "--script saves.py", "python3 saves.py", "sh -c 'exec python3 saves.py'"])
def test_a_program_that_saves_and_exits_with_0_is_not_complete(tmp_path, logs, line):
    assert stopped("exec python3 saves.py", f"{logs.format(tmp_path)} {line}", program=SIGWAITS) == (143, "saved")


@pytest.mark.parametrize(
    ("program", "status"),
    [
        ("kill -TERM $PPID; kill -KILL $$", 137),
        ("trap : USR1; kill -USR1 $PPID; exit 200", 200),
        ("trap 'exit 127' USR1; kill -USR1 $PPID; while :; do sleep 0.05; done", 127),
    ],
    ids=["SIGTERM at its death", "SIGUSR1 at its exit", "its own 127 after a signal"],
)
def test_a_signal_does_not_change_the_status_of_the_command(program, status):
    assert Submitted("-", f"trap '' TERM; {program}").run()[1] == status
