"""The law of broken gangs with each operator: the gang is whole again or in nobody's way, and has not failed."""

from contextlib import contextmanager

import pytest

from tests.support.e2e.api import path
from tests.support.e2e.daemon import CONFIGURATION
from tests.system.operators import manifests as m
from tests.system.operators import user as users
from tests.system.operators.each_kind import (
    for_kinds,
    kind,  # noqa: F401 (a fixture)
    start,
)
from tests.system.operators.kinds import KINDS
from vcsched.kube import keys
from vcsched.simulator.world import World

pytestmark = pytest.mark.operators

SOON = CONFIGURATION.replace("- name: gang", "- name: gang\n    arguments: {complete-within: 2s}")


@pytest.fixture(autouse=True)
def patience(monkeypatch):
    """The Job controller backs off for 10 s and more for each lost pod, and a dead node gets a minute."""
    monkeypatch.setattr(users, "PATIENCE_S", 180.0)


def change_node(user, name, body, subresource=""):
    api = user.environment.api
    api.call(api.request("PATCH" if body else "DELETE", f"{path('Node')}/{name}{subresource}", body))


def annotate(user, pods, name, value):
    for pod in pods:
        user.request("PATCH", pod, {"metadata": {"annotations": {name: value}}})


@contextmanager
def drained(user, pod):
    node = pod["spec"]["nodeName"]
    change_node(user, node, {"spec": {"unschedulable": True}})
    try:
        user.request("POST", pod, m.manifest("policy/v1", "Eviction", pod["metadata"]["name"]), "/eviction")
        yield
    finally:
        change_node(user, node, {"spec": {"unschedulable": None}})


@for_kinds()
def test_a_drained_workload_makes_way_and_runs_again_when_its_node_is_back(user, kind):  # noqa: F811
    user.environment.configure(SOON)
    user.occupy(n0=8)
    workload = start(user, kind, "a", 3)
    with drained(user, user.pods("a")[-1]):
        user.apply(m.plain_pod("b"))
        if workload["kind"].startswith("Ray"):
            user.wait(lambda: "may still serve" in user.vcsched("explain", f"{workload['kind'].lower()}/a").output)
            user.expect_waiting("b")
            annotate(user, user.pods("a"), keys.KEEP_BROKEN_GANG, "false")

        user.expect_running("b", 1)
    user.finish("b")

    user.expect_running("a", 3)


def test_a_job_that_its_operator_would_fail_for_a_release_keeps_its_pods_and_runs_again(user):
    user.environment.configure(SOON)
    user.occupy(n0=8)
    job = m.kubeflow_job("a", 3, m.template(), leader="Master")
    job["spec"]["pytorchReplicaSpecs"]["Master"]["restartPolicy"] = "Never"
    user.apply(job)
    user.expect_running("a", 3)

    with drained(user, user.pods("a")[-1]):
        user.apply(m.plain_pod("b"))
        user.wait(lambda: "may not restart" in " ".join(user.vcsched("explain", "pytorchjob/a").output.split()))
        user.expect_waiting("b")

    user.expect_running("a", 3)


def test_workloads_that_opt_in_leave_their_dead_nodes_but_for_those_of_stateful_sets(user):
    """All kinds at once, so that they share the minute."""
    kinds = {f"{letter}-{name}": each for letter, (name, each) in zip("abcdefghijklmno", KINDS.items(), strict=True)}
    kinds = {name: each for name, each in kinds.items() if not each.volcano_mode}
    kubelet, world = user.environment.kubelet, World()
    nodes = [world.node(f"more-{number}", cpu=8, memory="64Gi") for number in range(4 * len(kinds))]
    user.occupy(n0=8, n1=8, n2=8, n3=8)
    user.environment.api.create(nodes)
    try:
        for name, each in kinds.items():
            start(user, each, name, 2)
        lost = {name: user.pods(name)[-1] for name in kinds}
        annotate(user, lost.values(), keys.SAFE_TO_FORCE_DELETE, "true")
        for pod in lost.values():  # in place of the default of five minutes
            tolerations = [each | {"tolerationSeconds": 60} for each in pod["spec"]["tolerations"]]
            user.request("PATCH", pod, {"spec": {"tolerations": tolerations}})

        kubelet.silent = {pod["spec"]["nodeName"] for pod in lost.values()}
        for node in kubelet.silent:
            change_node(user, node, {"spec": {"taints": [{"key": keys.TAINT_UNREACHABLE, "effect": "NoSchedule"}]}})
            change_node(user, node, {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}, "/status")

        for name in [name for name in kinds if "lws" not in name]:
            user.wait(lambda name=name: kubelet.silent.isdisjoint(user.nodes(name)))
            user.expect_running(name, 2)
        for name in [name for name in kinds if "lws" in name]:
            assert user.pods(name)[-1]["metadata"]["uid"] == lost[name]["metadata"]["uid"]
    finally:
        kubelet.silent = set()
        for node in nodes:
            change_node(user, node["metadata"]["name"], None)
