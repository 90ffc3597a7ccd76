"""Asks a world to explain something."""

from typing import Any

import msgspec

from tests.support.harness import SessionWorld
from vcsched.answers.questions.explain import explain
from vcsched.answers.questions.questions import Failed
from vcsched.answers.questions.waiting import waiting as everything


def ask(world: SessionWorld, kind: str, key: str = "") -> Any:
    asked = everything if kind == "waiting" else explain
    answer = asked(world.cache, world.scheduler, {"kind": kind, "key": key})
    return answer if isinstance(answer, Failed) else msgspec.to_builtins(answer)
