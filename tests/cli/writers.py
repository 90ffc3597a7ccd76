"""A program that saves a checkpoint at SIGTERM, and the volume on which copies of it meet."""

import signal
from contextlib import contextmanager

import psutil
import pytest

from tests.cli.container import SETTINGS, kill, write

KILLED = 128 + signal.SIGKILL
SAVES = """#!/usr/bin/env python3
import os, signal, sys, time
signal.alarm(60)
def save(*_):
    with open(sys.argv[1] + "/checkpoint", "w") as file:
        file.write(os.environ["VCSCHED_POD"])
    os._exit(143)
signal.signal(signal.SIGTERM, save)
os.write(1, b"up %d\\n" % os.getpid())
while not os.path.exists(sys.argv[1] + "/done"):
    time.sleep(0.01)
"""


@pytest.fixture
def data(tmp_path, monkeypatch):
    """The volume, which has an input. Its fence is polled twenty times a second, and nothing is paused or waits."""
    for name, value in {"fence.POLL_S": 0.05, "fence.HANG_S": 10**6, "fence.WAIT_S": 0, "storage.LOOK_S": 0.05}.items():
        monkeypatch.setitem(SETTINGS, name, value)
    write(tmp_path / "data/input", "")
    write("saves.py", SAVES, 0o755)
    write("../image/saves.py", SAVES, 0o755)
    return tmp_path / "data"


@contextmanager
def running(job, pod, wrapper="", index=0):
    """Yield the container and its program, once that is up."""
    with job.start(index, wrapper, pod=pod) as container:
        try:
            up = next(line for line in container.stdout if line.startswith("up "))
            yield container, psutil.Process(int(up.split()[1]))
        finally:
            kill(container)


def stopped(container):
    container.terminate()
    return container.wait()


def records(data):
    return list(data.rglob(".vcsched-fence-*"))
