"""SIGTERM reaches the program of a shell script, and the container lasts until that has saved its work."""

from pathlib import Path

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.test_log_files import SHELLS

SAVES = """
import os, signal, subprocess, sys, time
signal.alarm(20)
worker = subprocess.Popen(["cat"], stdin=subprocess.PIPE)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print("up", flush=True)
signal.sigwait([signal.SIGTERM])
time.sleep(0.1)
print("saving", flush=True)
open(os.environ["SAVED"], "w").write("alone" if worker.poll() else "with its worker")
sys.exit(3)
"""


def stopped(script, line="t.sh", shell="sh"):
    """Return the exit code after SIGTERM, and what was saved when the container ended."""
    write("t.sh", f"#!/bin/bash\n{script}\n")
    write("saves.py", SAVES)
    with Submitted(f"--file . -e SAVED={Path.cwd()}/saved {line}").start(0, shell) as process:
        assert process.stdout.readline() == "up\n"
        process.terminate()
        result = process.wait(), Path("saved").read_text()
        log = process.stdout.read()
    assert ("saving" in log, "next step" in log) == (True, False), log
    return result


@SHELLS
@pytest.mark.parametrize(
    ("script", "code"),
    [
        ("python3 saves.py; echo next step", 143),
        ("timeout 60 sh -c 'python3 saves.py; echo next step' & wait", 143),
        ("python3 saves.py | tee log", 143),
        ("python3 saves.py 2>&1 | grep --line-buffered -v Warn | sed -u s/x/y/", 143),
        ("yes | python3 saves.py", 143),
        ("trap : TERM; python3 saves.py; exit $?", 3),
    ],
)
def test_every_process_of_a_script_gets_sigterm_and_its_grace_period(shell, script, code):
    assert stopped(script, shell=shell) == (code, "alone")


@pytest.mark.parametrize("line", ["bash t.sh", "--volume d:{0} --log-dir {0} t.sh"])
def test_that_holds_for_a_sent_file_and_with_kept_output(tmp_path, line):
    assert stopped("python3 saves.py; echo next step", line.format(tmp_path)) == (143, "alone")


@SHELLS
def test_after_exec_the_program_stops_its_own_workers(shell):
    assert stopped("exec python3 saves.py", shell=shell) == (3, "with its worker")
