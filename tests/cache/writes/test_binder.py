"""Binds leave while the session goes on, and a gang's binds leave together."""

import logging
from collections.abc import Iterable

import pytest

from tests.support.harness import SessionWorld
from vcsched.kube.link import Bind, Outbound, Wrote


@pytest.mark.slow
def test_binds_leave_in_the_middle_of_a_session_and_no_gang_is_cut(world: SessionWorld) -> None:
    world.nodes(4, cpu=200)
    for number in range(12):
        world.gang(f"g{number}", pods=30, cpu=1)
    batches: list[list[str]] = []
    send = world.cache.link.send

    def watched(messages: Iterable[Outbound]) -> None:
        batch = list(messages)
        batches.append([message.gang for message in batch if isinstance(message, Bind)])
        send(batch)

    world.cache.link.send = watched  # type: ignore[method-assign]
    world.session()
    binding = [batch for batch in batches if batch]
    assert sum(map(len, binding)) == 360
    assert len(binding) >= 4, "the binds have waited for the end of the session"
    for gangs in (set(batch) for batch in binding):
        for gang in gangs:
            assert sum(gang in batch for batch in binding) == 1, f"the binds of {gang} left in pieces"


def test_a_result_that_cannot_be_taken_in_keeps_no_other_back(world: SessionWorld) -> None:
    outbox, heard = world.cache.outbox, []
    first, second = outbox.number(lambda about, wrote: 1 / 0, None), outbox.number(list.append, heard)
    world.cache.link.put(Wrote(first, True))
    world.cache.link.put(Wrote(second, True))

    world.cache.drain()

    assert [wrote.no for wrote in heard] == [second]


def test_the_log_says_where_a_pod_goes_and_why_there(world: SessionWorld, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO - 5)
    world.nodes(3, cpu=2)
    world.gang("one", cpu=1)
    world.gang("large", cpu=3)
    world.session()

    said = [(logging.INFO - record.levelno, record.getMessage()) for record in caplog.records]
    assert (4, "binding pod default/one-0 to node n-0") in said
    assert any(level == 5 and "pod default/one-0: node n-0 has the highest score" in text for level, text in said)
    assert any(text.endswith("of 3 with idle resources") for _, text in said)
    assert any(level == 5 and text.startswith("job default/large waits: ") for level, text in said)
