"""A server that restarts says strange things for a moment; what was watched is watched again, and nothing is lost."""

from dataclasses import replace

import pytest

from tests.kube.fake import FakeServer
from tests.kube.stage import PACE, pod, pod_path, until
from tests.kube.watch.following import following
from vcsched.kube.link import Deleted, Synced, Unwatched, Upsert
from vcsched.kube.objects import PodGroup


async def test_versions_that_restart_after_a_restore_are_believed() -> None:
    async with FakeServer() as server:
        server.version = 1000
        server.put(pod_path("a"), pod("a"))
        async with following(server) as f:
            await until(lambda: server.watches)
            server.version = 5
            server.objects.clear()
            server.log.clear()
            server.put(pod_path("a"), pod("a", nodeName="n1"), event=False)
            server.send(b'{"type":"ERROR","object":{"code":410}}\n')
            await until(lambda: f.upserts("a") == 2)
            assert f.told[-1].obj.spec.node_name == "n1"


@pytest.mark.parametrize(
    ("status", "headers"),
    [(403, {}), (404, {}), (429, {"Retry-After": "3600"}), (503, {"Retry-After": "3600"})],
    ids=["403", "404", "429 for an hour", "503 for an hour"],
)
async def test_what_was_listed_before_is_asked_for_again_soon_whatever_a_restarting_server_says(
    status: int, headers: dict[str, str]
) -> None:
    pace = replace(PACE, absent_s=3600.0, missed_s=0.05, throttled_s=0.0)
    async with FakeServer() as server, following(server, pace=pace, vital=True) as f:
        await until(lambda: f.reflector.synced)
        server.fail("GET", "/pods", status, times=4, headers=headers)
        server.cut_watches()
        await until(lambda: not f.reflector.synced)
        server.put(pod_path("a"), pod("a"), event=False)

        await until(lambda: f.reflector.synced)

        assert f.cluster_state == {"a"}
        assert [type(m) for m in f.told] == [Synced, Unwatched, Upsert, Synced]


async def test_a_kind_that_a_restarting_server_does_not_know_for_a_moment_keeps_its_objects() -> None:
    path = "/apis/scheduling.volcano.sh/v1beta1/namespaces/ns/podgroups"
    async with FakeServer() as server:
        server.put(f"{path}/g", pod("g"))
        async with following(server, PodGroup, pace=replace(PACE, absent_s=3600.0, missed_s=0.05)) as f:
            await until(lambda: server.watches)
            server.fail("GET", "/podgroups", 404, times=4)
            server.cut_watches()
            server.put(f"{path}/h", pod("h"), event=False)
            await until(lambda: f.cluster_state == {"g", "h"})
            assert not any(isinstance(message, Deleted) for message in f.told)


async def test_pods_that_a_starting_server_does_not_serve_yet_are_not_taken_as_none() -> None:
    async with FakeServer() as server:
        server.put(pod_path("a"), pod("a"))
        server.fail("GET", "/pods", 404, times=3)
        async with following(server, vital=True, pace=replace(PACE, absent_s=3600.0)) as f:
            await until(lambda: f.reflector.synced)
            assert [type(m) for m in f.told] == [Upsert, Synced]


async def test_while_a_forgotten_history_is_made_up_for_by_a_list_the_picture_counts_as_old() -> None:
    async with FakeServer() as server, following(server, vital=True) as f:
        await until(lambda: f.reflector.synced)
        server.put(pod_path("a"), pod("a"), event=False)
        server.send(b'{"type":"ERROR","object":{"code":410}}\n')
        await until(lambda: len(f.told) == 4)
        assert [type(m) for m in f.told] == [Synced, Unwatched, Upsert, Synced]
