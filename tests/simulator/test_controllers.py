"""The stand-ins that make pods: Jobs, Deployments, StatefulSets; and pods that nobody will place."""

from typing import Any

import pytest

from tests.simulator.pods import bind, phases
from tests.simulator.workloads import bind_all, status, submit, template
from tests.support.polling import eventually
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.workers import unserved
from vcsched.simulator.world import World


def test_a_job_ends_when_enough_pods_have_succeeded(server: ApiServer) -> None:
    submit(server, "Job", "batch/v1", completions=3, parallelism=2, template=template("x", run_seconds="0.05"))
    eventually(lambda: len(phases(server)), 2)
    bind_all(server)
    eventually(lambda: sorted(phases(server).values()), ["Pending", "Succeeded", "Succeeded"])
    bind_all(server)
    eventually(lambda: [each["type"] for each in status(server, "Job", "batch/v1").get("conditions", ())], ["Complete"])
    assert status(server, "Job", "batch/v1")["succeeded"] == 3


def test_a_job_gives_up_after_its_backoff_limit(server: ApiServer) -> None:
    failing = template("x", run_seconds="0", exit_code="1")
    submit(server, "Job", "batch/v1", backoffLimit=1, template=failing)
    for failed in (1, 2):
        eventually(lambda: "Pending" in phases(server).values())
        bind_all(server)
        eventually(lambda failed=failed: list(phases(server).values()).count("Failed"), failed)
    eventually(lambda: [each["type"] for each in status(server, "Job", "batch/v1").get("conditions", ())], ["Failed"])


def test_the_pods_of_an_indexed_job_are_numbered(server: ApiServer) -> None:
    submit(server, "Job", "batch/v1", completions=2, parallelism=2, completionMode="Indexed", template=template("x"))
    eventually(lambda: sorted(name[:4] for name in phases(server)), ["x-0-", "x-1-"])


def test_a_deployment_replaces_its_pods_when_its_template_changes(server: ApiServer) -> None:
    submit(server, "Deployment", replicas=2, selector={"matchLabels": {"app": "x"}}, template=template("x"))
    eventually(lambda: len(phases(server)), 2)
    bind_all(server)
    eventually(lambda: status(server, "Deployment").get("availableReplicas"), 2)
    before = set(phases(server))

    def change(simulation: Any) -> None:
        deployments = simulation.store.table("deployments.apps")
        old = deployments.objects["default/x"].obj
        spec = {**old["spec"], "template": template("x", run_seconds="9")}
        simulation.store.put(deployments, "default/x", {**old, "metadata": dict(old["metadata"]), "spec": spec})

    server.call(change)
    eventually(lambda: len(phases(server)) == 2 and not before & set(phases(server)))


@pytest.mark.parametrize(("policy", "first"), [("OrderedReady", ["x-0"]), ("Parallel", ["x-0", "x-1"])])
def test_a_stateful_set_makes_its_pods_in_order(server: ApiServer, policy: str, first: list[str]) -> None:
    submit(server, "StatefulSet", replicas=2, podManagementPolicy=policy, template=template("x"))
    eventually(lambda: status(server, "StatefulSet").get("replicas"), len(first))
    assert sorted(phases(server)) == first
    bind_all(server)
    eventually(lambda: sorted(phases(server)), ["x-0", "x-1"])


@pytest.mark.slow
def test_a_pod_that_no_scheduler_looks_at_is_told_so(server: ApiServer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unserved, "PATIENCE_S", 0.0)
    world = World()
    world.nodes(1)
    world.pod("ours")
    server.load(world.objects())
    bind(server, "ours")
    later = World()
    later.pod("seen")
    server.load(later.objects())
    containers = [{"name": "main", "image": "i"}]
    server.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "lost"}, "spec": {"containers": containers}})

    eventually(lambda: [event["involvedObject"]["name"] for event in server.objects("Event")], ["lost"])
    assert "no scheduler named default-scheduler" in server.objects("Event")[0]["message"]
