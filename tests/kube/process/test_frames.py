"""The link's values as bytes: what goes in comes out, cut anywhere; what cannot go in is refused by name."""

from datetime import UTC, datetime
from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from vcsched.kube.link import (
    Bind,
    Condition,
    Deleted,
    Event,
    Evict,
    Inbound,
    Outbound,
    PodGroupStatus,
    PodStatus,
    QueueStatus,
    Reference,
    Synced,
    Unreadable,
    Unwatched,
    Upsert,
    Wrote,
)
from vcsched.kube.objects import KINDS, Node, Object, Pod, PodGroup, decode, scheduling
from vcsched.kube.process.frames import Unpacker, pack_inbound, pack_outbound
from vcsched.simulator.world import World

_SCHEDULED = scheduling.PodGroupCondition(type="Scheduled", last_transition_time=datetime(2026, 1, 2, tzinfo=UTC))
_CONDITION = Condition("PodScheduled", "False", "Unschedulable", "0/3 nodes are available")


def _objects() -> list[Object]:
    world = World()
    world.nodes(2, cpu=8, memory="16Gi")
    world.gang("train", pods=3, cpu="1500m", requests={"nvidia.com/gpu": 1})
    by_name = {resource.kind: kind for kind, resource in KINDS.items()}
    return [decode(by_name[obj["kind"]], _json(obj)) for obj in world.objects() if obj["kind"] in by_name]


def _json(obj: dict[str, Any]) -> bytes:
    return msgspec.json.encode(obj)


OBJECTS = _objects()
INBOUND: list[Inbound] = [
    *(Upsert(obj) for obj in OBJECTS),
    Deleted(Pod, "ns/a", "uid-a"),
    Unreadable(PodGroup, "ns/g", "uid-g", "spec.minMember: 'x' is no number"),
    Synced(Node),
    Unwatched(Node, "404"),
    Wrote(7, False, 409, "conflict"),
    Wrote(8, True, 200, "", OBJECTS[-1], 0.25, 1.7e9),
]
OUTBOUND: list[Outbound] = [
    Bind(1, "ns", "a", "uid-a", "n1", {"k": "v"}, "ns/g"),
    Evict(2, "ns", "b", "uid-b", (_CONDITION,), "preempted"),
    PodStatus(3, "ns", "c", "uid-c", (_CONDITION,), ""),
    PodGroupStatus(4, "ns", "g", "uid-g", "12", scheduling.PodGroupStatus(conditions=(_SCHEDULED,)), said=("S",)),
    QueueStatus(5, "default", {"cpu": "3"}),
    Event(Reference("Pod", "ns", "a", "uid-a"), "Normal", "Scheduled", "assigned"),
]


@pytest.mark.slow
@given(st.lists(st.sampled_from(INBOUND), max_size=12), st.integers(1, 700))
def test_what_arrives_is_what_was_put_in_the_same_order_however_it_is_cut(messages: list[Inbound], piece: int) -> None:
    data = pack_inbound(messages)
    unpacker = Unpacker()
    arrived = [m for at in range(0, len(data), piece) for m in unpacker.feed(data[at : at + piece])]
    assert arrived == messages


@pytest.mark.slow
@given(st.lists(st.sampled_from(OUTBOUND), min_size=1, max_size=12))
def test_writes_keep_their_order_across_types(messages: list[Outbound]) -> None:
    data, refused = pack_outbound(messages)
    assert Unpacker().feed(data) == messages
    assert refused == []


def test_a_message_that_cannot_be_written_costs_itself() -> None:
    bad = Event(Reference("Pod", "ns", "a", "uid-a"), "Normal", "Scheduled", RuntimeError("no text"))  # type: ignore[arg-type]
    worse = Bind(9, "ns", "a", "uid-a", "n1", {"k": {1, object()}})  # type: ignore[dict-item]

    data, refused = pack_outbound([OUTBOUND[0], bad, worse, OUTBOUND[1]])

    assert Unpacker().feed(data) == OUTBOUND[:2]
    assert [(wrote.no, wrote.ok) for wrote in refused] == [(0, False), (9, False)]


def test_a_message_that_cannot_be_read_comes_back_as_a_write_that_failed() -> None:
    bad = Bind(9, "ns", "a", "uid-a", "n1", {"k": 3})  # type: ignore[dict-item]

    data, _ = pack_outbound([OUTBOUND[0], bad, OUTBOUND[1]])

    first, failed, last = Unpacker().feed(data)
    assert [first, last] == OUTBOUND[:2]
    assert (failed.no, failed.ok) == (9, False)
    assert "annotations" in failed.reason


def test_an_object_with_a_number_beyond_64_bits_is_refused_by_name_and_its_neighbours_pass() -> None:
    pods = [obj for obj in OBJECTS if isinstance(obj, Pod)]
    text = _json({"metadata": {"name": "big", "namespace": "ns", "uid": "u"}})
    huge = decode(Pod, text)
    spec = msgspec.structs.replace(huge.spec, priority=2**70)
    huge = msgspec.structs.replace(huge, spec=spec)
    arrived = Unpacker().feed(pack_inbound([Upsert(pods[0]), Upsert(huge), Upsert(pods[1])]))
    assert [type(message) for message in arrived] == [Upsert, Unreadable, Upsert]
    assert arrived[1].key == "ns/big"
    assert arrived[1].reason.startswith("Pod ns/big: a number in it is out of range")


def test_a_reply_that_cannot_be_packed_still_tells_that_the_write_has_ended() -> None:
    pod = decode(Pod, _json({"metadata": {"name": "big", "namespace": "ns", "uid": "u"}}))
    huge = msgspec.structs.replace(pod, spec=msgspec.structs.replace(pod.spec, priority=2**70))
    assert Unpacker().feed(pack_inbound([Wrote(7, True, 200, "", huge), INBOUND[-1]])) == [
        Wrote(7, True, 200),
        INBOUND[-1],
    ]
