"""A server that answers 429 costs a pause, and no new list."""

import asyncio
from typing import Any

import pytest

from tests.kube.fake import FakeServer, Seen, failure
from tests.kube.stage import pod, pod_path, until
from tests.kube.watch.following import following
from vcsched.kube.link import Synced, Upsert


@pytest.fixture
def pauses(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """The pauses of a second or more that were asked for; none is really made."""
    asked: list[float] = []
    sleep = asyncio.sleep

    async def noting(seconds: float) -> None:
        if seconds >= 1:
            asked.append(seconds)
        await sleep(min(seconds, 0.002))

    monkeypatch.setattr(asyncio, "sleep", noting)
    return asked


async def test_a_refused_page_is_repeated(pauses: list[float]) -> None:
    async with FakeServer() as server:
        for number in range(9):
            server.put(pod_path(f"p{number}"), pod(f"p{number}"))
        answer = server._answer

        def every_other(seen: Seen) -> Any:
            return answer(seen) if len(server.requests) % 2 else failure(429, "", "busy", {"Retry-After": "2"})

        server._answer = every_other  # type: ignore[method-assign]
        async with following(server) as f:
            await until(lambda: f.reflector.synced)

    assert [seen.query.get("continue") for seen in server.requests[:5]] == [None, "3", "3", "6", "6"]
    assert (len(f.cluster_state), pauses) == (9, [2.0, 2.0])


@pytest.mark.parametrize(("asked", "pause_s"), [("2", 2.0), ("3600", 5.0)])
async def test_a_refused_watch_is_resumed(pauses: list[float], asked: str, pause_s: float) -> None:
    async with FakeServer() as server, following(server, vital=True) as f:
        await until(lambda: f.reflector.synced)
        server.put(pod_path("a"), pod("a"))
        await until(lambda: f.cluster_state == {"a"})
        server.fail("GET", "/pods", 429, times=3, headers={"Retry-After": asked})
        server.cut_watches()
        server.put(pod_path("b"), pod("b"))
        await until(lambda: f.cluster_state == {"a", "b"})

    assert [type(message) for message in f.told] == [Synced, Upsert, Upsert]
    assert sum("watch" not in seen.query for seen in server.requests) == 1
    assert pauses == [pause_s] * 3
