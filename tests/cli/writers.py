"""A program that saves a checkpoint at SIGTERM, and the volume on which copies of it meet."""

import os
import signal
from contextlib import contextmanager, suppress

import psutil
import pytest

from tests.cli.container import write
from vcsched.cli.submit import launcher

KILLED = 128 + signal.SIGKILL
SAVES = """#!/usr/bin/env python3
import os, signal, sys, time
signal.alarm(60)
def save(*_):
    with open(sys.argv[1] + "/checkpoint", "w") as file:
        file.write(os.environ["VCSCHED_POD"])
    os._exit(143)
signal.signal(signal.SIGTERM, save)
print("up", os.getpid(), flush=True)
while not os.path.exists(sys.argv[1] + "/done"):
    time.sleep(0.01)
"""


@pytest.fixture
def data(tmp_path, monkeypatch):
    """The volume. Its fence is polled twenty times a second, and nothing is paused or waits."""
    monkeypatch.setattr(launcher, "POLL_S", 0.05)
    monkeypatch.setattr(launcher, "PATIENCE", 10**6)
    monkeypatch.setattr(launcher, "WAIT_S", 0)
    (tmp_path / "data").mkdir()
    write("saves.py", SAVES, 0o755)
    write("../image/saves.py", SAVES, 0o755)
    return tmp_path / "data"


@contextmanager
def running(job, pod, shell="sh", index=0):
    """Yield the container and its program, once that is up."""
    with job.start(index, shell, pod=pod) as container:
        try:
            up = next(line for line in container.stdout if line.startswith("up "))
            yield container, psutil.Process(int(up.split()[1]))
        finally:
            with suppress(ProcessLookupError):
                os.killpg(container.pid, signal.SIGKILL)


def stopped(container):
    container.terminate()
    return container.wait()


def records(data):
    return list(data.rglob(".vcsched-fence-*"))
