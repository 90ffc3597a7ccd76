"""What is answered is what docs/reference/answers.schema.json promises."""

from typing import Any

import msgspec
import pytest

from tests.support.harness import SessionWorld
from vcsched.answers.questions.answers import answers
from vcsched.answers.questions.schema import ANSWERS
from vcsched.answers.trials.branch import Branch

POD = "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: volcano, containers: [{name: main}]}}"
ASKED: dict[str, tuple[str, dict[str, str]]] = {
    "explain podgroup": ("explain", {"kind": "podgroup", "key": "default/waits"}),
    "explain job": ("explain", {"kind": "job", "key": "default/train"}),
    "explain pod": ("explain", {"kind": "pod", "key": "default/waits-0"}),
    "explain queue": ("explain", {"kind": "queue", "key": "default"}),
    "explain node": ("explain", {"kind": "node", "key": "n-0"}),
    "explain": ("waiting", {}),
    "queues": ("queues", {}),
    "jobs": ("listing", {}),
    "nodes": ("capacity", {}),
    "plan -f": ("plan", {"manifest": POD}),
    "plan": ("plan", {"share": "default.weight=2"}),
    "when": ("when", {"key": "default/waits"}),
}


@pytest.mark.slow
@pytest.mark.parametrize("command", ANSWERS)
def test_an_answer_has_the_fields_of_its_schema_and_no_others(world: SessionWorld, command: str) -> None:
    world.nodes(1, cpu=2)
    world.replica_set("train", replicas=1, cpu=1)
    world.gang("waits", pods=2, cpu=1, min_resources=None)
    world.session()
    question, args = ASKED[command]

    answer: Any = answers("")[question](world.cache, world.scheduler, args)
    told = msgspec.json.encode(answer.answer(60.0) if isinstance(answer, Branch) else answer)

    read = msgspec.json.decode(told, type=ANSWERS[command])
    assert msgspec.json.decode(msgspec.json.encode(read)) == msgspec.json.decode(told)
