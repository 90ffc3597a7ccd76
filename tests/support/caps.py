"""Runs a function under a cap on memory and CPU time."""

from collections.abc import Callable
from typing import Any

import pytest

from vcsched.answers.trials import branch
from vcsched.answers.trials.branch import Branch


@pytest.fixture
def capped(monkeypatch: pytest.MonkeyPatch) -> Callable[[Callable[[], Any]], Any]:
    """Runs a function in a copy of this process that may take 100 MiB and 5 s of CPU time."""
    monkeypatch.setattr(branch, "MEMORY_BYTES", 100 << 20)
    monkeypatch.setattr(branch, "CPU_S", 5)
    return lambda work: Branch(work).answer(300.0)
