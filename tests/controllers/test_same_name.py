"""An object is replaced by another of the same name. What was meant for the first does not reach the second."""

import asyncio
import json

import pytest

from tests.controllers.schedules import START
from tests.support.controller_objects import flow, job, obj
from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.commands import Commands
from vcsched.controllers.jobflow import JobFlowController
from vcsched.controllers.objects import timestamp
from vcsched.controllers.store import stores_for


class Client:
    """Answers every read with `live`, and records creations and deletions."""

    def __init__(self, live):
        self.live, self.created, self.deleted = live, [], []

    async def get(self, path):
        return json.dumps(self.live).encode()

    async def create(self, path, body):
        self.created.append(path)
        return body

    async def delete(self, path, *_):
        self.deleted.append(path)
        return b'{"kind": "Status"}'


def created(made, second):
    meta = {"namespace": "n", "uid": f"u{second}", "resourceVersion": str(second)}
    return made | {"metadata": made["metadata"] | meta | {"creationTimestamp": timestamp(START + second)}}


def cluster_with(live, cached):
    cluster = Cluster(Client(live))
    cluster.stores = stores_for([kinds.JOB, kinds.COMMAND, kinds.JOB_FLOW, kinds.JOB_TEMPLATE])
    for resource, made in cached.items():
        cluster.stores[resource].put(made)
    return cluster


@pytest.mark.parametrize("read", [1, 3], ids=["the watch overtakes the read", "in order"])
@pytest.mark.parametrize(
    ("uid", "second", "applies"),
    [("u1", 2, False), ("u1", 4, False), ("u3", 4, True), ("", 2, False), ("", 3, True), ("", 4, True)],
)
def test_a_command_applies_only_to_the_job_that_it_was_sent_to(uid, second, applies, read):
    target = {"apiVersion": kinds.JOB.api_version, "kind": "Job", "name": "j", "uid": uid}
    command = created(obj(kinds.COMMAND, "c") | {"action": "AbortJob", "target": target}, second)
    cluster = cluster_with(created(job(), read), {kinds.JOB: created(job(), 3), kinds.COMMAND: command})

    found = asyncio.run(Commands(cluster, kinds.JOB, lambda _: None).next_for("n/j"))

    assert (found, cluster.client.deleted) == ((command, []) if applies else (None, [kinds.COMMAND.path("n", "c")]))


@pytest.mark.parametrize(("read", "jobs"), [(1, 1), (3, 0)])
def test_a_flow_that_was_replaced_starts_no_step(read, jobs):
    pending = flow(a=[]) | {"status": {"state": {"phase": "Pending"}}}
    template = created(obj(kinds.JOB_TEMPLATE, "a", job()["spec"]), 1)
    cluster = cluster_with(created(pending, read), {kinds.JOB_FLOW: created(pending, 1), kinds.JOB_TEMPLATE: template})

    asyncio.run(JobFlowController(cluster, None, None)._reconcile("n/f"))

    assert len(cluster.client.created) == jobs
