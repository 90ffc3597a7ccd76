"""Asks for the plan of a job that is not there yet."""

from functools import partial
from typing import Any

from tests.support.harness import SessionWorld
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.plan import plan


def ask(world: SessionWorld, **args: Any) -> Any:
    return Branch(partial(plan, world.cache, world.scheduler, args)).answer(60.0)
