"""Asks for the state of a job."""

import msgspec

from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.explain import explain
from vcsched.client.explain import podgroup


def explained(world: WorkloadWorld, kind: str) -> str:
    answer = explain(world.cache, world.scheduler, {"kind": kind, "key": "default/a"})
    return "\n".join(podgroup.lines(msgspec.to_builtins(answer)))
