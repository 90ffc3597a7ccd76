"""Asks what would let a waiting job start."""

from functools import partial
from unittest.mock import patch

from tests.support.harness import SessionWorld
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.outcome import what_helps


def helps(world: SessionWorld, key: str) -> list[str]:
    with patch.multiple("vcsched.answers.trials.outcome", ALL_S=120.0, TRIAL_S=30.0):  # the machine may be busy
        helps = Branch(partial(what_helps, world.cache, world.scheduler, {"key": f"default/{key}"})).answer(120.0)
    assert helps["untried"] == 0
    return [each["change"] for each in helps["found"]]
