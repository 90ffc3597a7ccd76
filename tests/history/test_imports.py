"""The history is a process of its own, which should not pay for the scheduler's modules."""

import subprocess
import sys

import pytest


@pytest.mark.slow
def test_the_history_loads_neither_numpy_nor_the_cache():
    program = "import sys, vcsched.history.app; print(*sys.modules)"

    loaded = subprocess.check_output([sys.executable, "-c", program], text=True).split()

    assert {"vcsched.history.app", "numpy", "vcsched.cache"}.intersection(loaded) == {"vcsched.history.app"}
