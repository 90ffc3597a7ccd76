"""Asks when a waiting job will start."""

from functools import partial
from typing import Any

import pytest

from tests.support.harness import SessionWorld
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.when import when


@pytest.fixture(autouse=True)
def ample_time(monkeypatch: pytest.MonkeyPatch) -> None:
    """A simulation has a low priority and a limit on the wall clock, which a busy machine would reach."""
    monkeypatch.setattr("vcsched.answers.trials.when.COURSE_S", 120.0)


def ask(world: SessionWorld, key: str) -> Any:
    return Branch(partial(when, world.cache, world.scheduler, {"key": f"default/{key}"})).answer(300.0)
