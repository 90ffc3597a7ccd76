"""A reflector that runs, and what it tells."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from typing import Any

from tests.kube.fake import FakeServer
from tests.kube.stage import PACE
from vcsched.kube.http.client import Client
from vcsched.kube.http.login import Login
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.objects import Object, Pod
from vcsched.kube.settings import Pace
from vcsched.kube.watch.reflector import Reflector


class Follower:
    """A running reflector; `told` is what it put on the link, `cluster_state` what that adds up to."""

    def __init__(self, reflector: Reflector[Any], told: list[Any]) -> None:
        self.reflector = reflector
        self.told = told

    @property
    def cluster_state(self) -> set[str]:
        there: set[str] = set()
        for message in self.told:
            if isinstance(message, Upsert):
                there.add(message.obj.metadata.name)
            elif isinstance(message, Deleted):
                there.remove(message.key.rpartition("/")[2])
        return there

    def upserts(self, name: str) -> int:
        return sum(isinstance(m, Upsert) and m.obj.metadata.name == name for m in self.told)


@contextlib.asynccontextmanager
async def following(
    server: FakeServer, kind: type[Object] = Pod, keep: Any = None, pace: Pace = PACE, vital: bool = False
) -> AsyncIterator[Follower]:
    client = Client(Login(server=server.url), qps=0)
    await client.open()
    told: list[Any] = []
    reflector = Reflector(client, kind, told.append, keep, pace=pace, vital=vital)
    task = asyncio.create_task(reflector.run())
    try:
        yield Follower(reflector, told)
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
        await client.close()
