"""While the number of schedulers changes, nobody decides with the old one once another has begun with the new one."""

import asyncio
import contextlib
from collections.abc import AsyncIterator

import pytest

from tests.kube.fake import FakeServer
from tests.kube.stage import until
from vcsched.kube.agreement import Agreement
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import FencedError
from vcsched.kube.http.login import Login
from vcsched.kube.lease import Election
from vcsched.kube.settings import LeaseSettings, Member

LEASES = "/apis/coordination.k8s.io/v1/namespaces/volcano-system/leases"
NUMBER = f"{LEASES}/s-number"
PODS = "/api/v1/namespaces/volcano-system/pods"


class Replica:
    """One scheduler: `count` is the number it works with."""

    def __init__(self, client: Client, ordinal: int, number: int, duration_s: float, identity: str) -> None:
        settings = LeaseSettings(
            name=f"volcano-{ordinal}",
            identity=identity or f"s-{ordinal}",
            duration_s=duration_s,
            renew_deadline_s=duration_s * 2 / 3,
            retry_s=0.03,
        )
        self.client = client
        self.agreement = Agreement(client, settings, Member("s", ordinal, number))
        self.election = Election(client, settings, self.agreement)

    @property
    def decides(self) -> bool:
        """Whether what it decides would still be written."""
        try:
            self.client.fence.check()
        except FencedError:
            return False
        return self.election.leading


@contextlib.asynccontextmanager
async def replica(
    server: FakeServer, ordinal: int, number: int, duration_s: float = 0.6, identity: str = ""
) -> AsyncIterator[Replica]:
    client = Client(Login(server=server.url), qps=0)
    await client.open()
    try:
        yield Replica(client, ordinal, number, duration_s, identity)
    finally:
        await client.close()


def born(server: FakeServer, ordinal: int, minute: int) -> None:
    """The pod of a replica was made in this minute."""
    server.objects[f"{PODS}/s-{ordinal}"] = {"metadata": {"creationTimestamp": f"2026-01-01T00:{minute:02}:00Z"}}


def in_force(server: FakeServer, number: int) -> None:
    """The replicas have agreed on this number before."""
    spec = {"holderIdentity": str(number), "acquireTime": "2026-01-01T00:00:00Z", "renewTime": "2026-01-01T00:00:15Z"}
    server.objects[NUMBER] = {"metadata": {"name": "s-number"}, "spec": spec}


@pytest.mark.slow
async def test_who_has_another_number_ends_before_the_new_one_begins() -> None:
    async with FakeServer() as server, replica(server, 0, 2) as old, replica(server, 2, 3) as new:
        born(server, 0, 1)
        born(server, 2, 2)
        await old.election.acquire()
        holding = asyncio.create_task(old.election.hold())
        await new.election.acquire()
        assert not old.decides
        assert new.agreement.count == 3
        await holding


@pytest.mark.slow
async def test_a_replica_that_cannot_read_the_number_is_fenced_by_then() -> None:
    async with FakeServer() as server, replica(server, 0, 2) as old, replica(server, 2, 3) as new:
        born(server, 0, 1)
        born(server, 2, 2)
        await old.election.acquire()  # and never looks again, like a process that is stopped
        await new.election.acquire()
        assert not old.decides


@pytest.mark.slow
async def test_an_older_pod_that_is_started_again_takes_the_number_it_finds() -> None:
    async with FakeServer() as server, replica(server, 2, 3) as new, replica(server, 0, 2) as old:
        born(server, 0, 1)
        born(server, 2, 2)
        await new.election.acquire()
        await old.election.acquire()
        assert old.agreement.count == 3


async def test_replicas_that_agree_need_not_wait_for_each_other() -> None:
    async with FakeServer() as server, replica(server, 0, 2, 600.0) as first, replica(server, 1, 2, 600.0) as second:
        in_force(server, 2)
        await first.election.acquire()
        await second.election.acquire()
        assert first.decides
        assert second.decides


async def test_two_that_would_be_the_same_exclude_each_other() -> None:
    async with (
        FakeServer() as server,
        replica(server, 0, 2, 600.0) as one,
        replica(server, 0, 2, 600.0, "twin") as twin,
    ):
        in_force(server, 2)
        await one.election.acquire()
        holding = asyncio.create_task(one.election.hold())
        waiting = asyncio.create_task(twin.election.acquire())
        renewals = len(server.sent("PUT"))
        await until(lambda: len(server.sent("PUT")) > renewals + 10)
        assert not waiting.done()
        for task in (holding, waiting):
            task.cancel()


@pytest.mark.parametrize("spec", [None, {"holderIdentity": "a few"}, {}])
async def test_a_number_that_is_deleted_or_spoilt_is_said_again_by_those_who_work_with_it(
    spec: dict[str, str] | None,
) -> None:
    async with FakeServer() as server, replica(server, 0, 2, 600.0) as one:
        in_force(server, 2)
        await one.election.acquire()
        if spec is None:
            del server.objects[NUMBER]
        else:
            server.objects[NUMBER]["spec"] = spec
        assert await one.agreement.stands()
        assert server.objects[NUMBER]["spec"]["holderIdentity"] == "2"
        assert server.objects[NUMBER]["spec"]["renewTime"]
