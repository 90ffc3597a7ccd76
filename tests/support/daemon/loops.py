"""The daemon's loop around a world."""

import math
from collections.abc import Mapping
from typing import Any

from tests.support.harness import SessionWorld
from vcsched.answers.questions.questions import Questions
from vcsched.daemon.loop import Loop
from vcsched.daemon.reload import InForce
from vcsched.daemon.watchdog import Watchdog


def loop_of(world: SessionWorld, conf: str = "", plugins: str = "", answers: Mapping[str, Any] | None = None) -> Loop:
    """A loop around the world's cache and scheduler; nothing is watched unless paths are given."""
    world.sync()
    scheduler = world.scheduler
    in_force = InForce(scheduler.registry, conf, plugins, scheduler.metrics, strict=False)
    in_force.load()
    return Loop(world.cache, scheduler, in_force, Questions(answers or {}, math.inf), 0.0, Watchdog(0, lambda: None))
