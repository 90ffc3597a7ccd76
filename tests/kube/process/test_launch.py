"""The daemon's I/O process behaves the same as a fork and as a new interpreter."""

import subprocess
import sys

import pytest

from vcsched.simulator.cluster import ApiServer

_START = """
import os, queue, sys
from vcsched.daemon import io_process
from vcsched.kube.process import launch, parent
from vcsched.kube.settings import IOSettings
launched = launch.fork(io_process.main) if sys.argv[1] == "fork" else launch.spawn(io_process.__name__)
lost = queue.Queue()
io = parent.IOProcess(IOSettings("", sys.argv[2], ("volcano",)), lost.put, launched=launched)
io.start()
assert os.getpgid(io.pid) == io.pid
"""


@pytest.mark.slow
@pytest.mark.parametrize("how", ["fork", "spawn"] if sys.platform == "linux" else ["spawn"])
@pytest.mark.parametrize(
    ("end", "said"),
    [
        pytest.param("print(io.stop(), launched.process.wait())", "True 0", id="stopped"),
        pytest.param("launched.process.kill(); print(lost.get())", "has ended, with exit code -9", id="killed"),
        pytest.param("os._exit(0)", "the I/O process ends: ", id="orphaned"),
    ],
)
def test_the_end_of_either_process_is_noticed(how: str, end: str, said: str) -> None:
    with ApiServer([]) as server:
        command = [sys.executable, "-c", _START + end, how, server.url]
        assert said in subprocess.check_output(command, stderr=subprocess.STDOUT, text=True, timeout=60)
