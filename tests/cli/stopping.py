"""Stops the script of a container with a signal."""

from pathlib import Path

from tests.cli.container import Submitted, write

SAVES = """
import os, select, signal, subprocess, sys, time
signal.alarm(60)
worker = subprocess.Popen(["cat"], stdin=subprocess.PIPE, start_new_session=True)
signals, wakeup = os.pipe()  # one byte for each delivery
os.set_blocking(wakeup, False)
signal.set_wakeup_fd(wakeup)
signal.signal(signal.SIGTERM, lambda *_: None)
while "late" in sys.argv and not os.path.exists("ready"):
    time.sleep(0.01)
print("up", flush=True)
select.select([signals], [], [])
while "late" in sys.argv and not os.path.exists("forwarded"):
    time.sleep(0.01)
time.sleep(0.1)
print("saving", flush=True)
count = len(os.read(signals, 99))
if "wrapped" not in sys.argv and count > 1:
    sys.exit("interrupted")
open(os.environ["SAVED"], "w").write("alone" if worker.poll() else "with its worker")
os._exit(3)
"""


def stopped(script, line="t.sh", program=SAVES):
    """Return the exit code after SIGTERM, and what was saved when the container ended."""
    write("t.sh", f"#!/bin/bash\n{script}\n")
    write("saves.py", program)
    with Submitted(f"--file . -e SAVED={Path.cwd()}/saved {line}").start() as process:
        assert process.stdout.readline() == "up\n"
        process.terminate()
        result = process.wait(), Path("saved").read_text()
        log = process.stdout.read()
    assert ("saving" in log, "next step" in log) == (True, False), log
    return result
