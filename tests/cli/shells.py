"""The shells in which generated scripts must work."""

import shutil

import pytest

SHELLS = pytest.mark.parametrize(
    "shell", [s for s in ("sh", "bash --posix", "busybox sh") if shutil.which(s.split()[0])]
)
