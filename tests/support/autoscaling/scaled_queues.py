"""Queues and jobs on a cluster that scales."""

import pytest

from tests.support.autoscaling import scaled_pools
from tests.support.plugins.configuring import without_stored_usage
from tests.system.week.cluster.client import MemoryClient
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.kube.http.errors import ApiError

cluster_with = scaled_pools.cluster_with
SHARING = without_stored_usage(CONFIGURATIONS["impatient"])
FURTHER = {
    "capacity": SHARING.replace("name: proportion", "name: capacity"),
    "tree": SHARING.replace("name: proportion", "{name: capacity, enableHierarchy: true}"),
    "gangreclaim": SHARING.replace("reclaim,", "gangreclaim,"),
    "preempt": SHARING.replace("allocate, ", "allocate, preempt, "),
    "eager": SHARING.replace("name: reservation", "{name: reservation, arguments: {after: 30s}}"),
    "nodegroup": SHARING.replace("- name: proportion", "- name: proportion\n  - name: nodegroup"),
    "reference": SHARING + "compatibility: {profile: reference}\n",
}
EACH_PLUGIN = pytest.mark.parametrize("conf", ["impatient", "capacity", "tree"], indirect=True)


@pytest.fixture
def conf(request, monkeypatch):
    for name, text in FURTHER.items():
        monkeypatch.setitem(CONFIGURATIONS, name, text)
    return getattr(request, "param", "impatient")


def forbid_request_pods(monkeypatch, containing=b""):
    async def create(client, path, body, *options):
        if path.endswith("/volcano-system/pods") and containing in body:
            raise ApiError(403, "Forbidden", "pods is forbidden")
        return await client.request("POST", path, body)

    monkeypatch.setattr(MemoryClient, "create", create)
