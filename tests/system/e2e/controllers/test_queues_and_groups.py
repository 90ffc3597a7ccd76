"""Queues, PodGroups of plain pods and HyperNodes: spec 08 §11 (P, Q), §10.4, and the queue requests of vcctl (§7)."""

import pytest

from tests.support.controller_objects import hypernode, job, obj, pod_spec, queue
from tests.support.e2e.controllers import wait
from vcsched.controllers import kinds
from vcsched.controllers.objects import owned_meta
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane

GPU = {"nvidia.com/gpu": "1"}


def state_becomes(user, name, state):
    wait(lambda: user.field(kinds.QUEUE, name, "status", "state"), state)


def test_q1_to_q3_vcctl_creates_closes_opens_updates_and_deletes_a_queue(user, controllers):
    user.create(queue("q", weight=1) | {"status": {"state": "Open"}})
    state_becomes(user, "q", "Open")
    wait(lambda: user.field(kinds.QUEUE, "q", "spec", "parent"), "root")
    assert "queue-controller" in [one["manager"] for one in user.field(kinds.QUEUE, "q", "metadata", "managedFields")]
    user.command("CloseQueue", kinds.QUEUE, "q")
    state_becomes(user, "q", "Closed")
    wait(lambda: "status is `Closed`" in user.refusal(job(queue="q")))
    assert "status is `Closed`" in user.refusal(obj(kinds.POD_GROUP, "g", {"queue": "q"}))
    user.command("OpenQueue", kinds.QUEUE, "q")
    wait(lambda: user.refusal(job(queue="q")), "")

    for name, phase in (("a", "Pending"), ("b", "Running"), ("c", "Completed")):
        user.create(obj(kinds.POD_GROUP, name, {"queue": "q"}) | {"status": {"phase": phase}})
    wait(lambda: user.field(kinds.QUEUE, "q", "status"), {"state": "Open", "pending": 1, "running": 1, "completed": 1})
    assert 'volcano_queue_pod_group_running_count{queue_name="q"} 1' in controllers.get("/metrics")
    for action, state in (("CloseQueue", "Closing"), ("OpenQueue", "Open"), ("CloseQueue", "Closing")):
        user.command(action, kinds.QUEUE, "q")
        state_becomes(user, "q", state)
    user.delete(kinds.POD_GROUP, "a")
    user.patch(kinds.POD_GROUP, "b", {"spec": {"queue": "default"}})
    state_becomes(user, "q", "Closed")
    assert user.patch(kinds.QUEUE, "q", {"spec": {"weight": 3}})["spec"]["weight"] == 3
    user.delete(kinds.QUEUE, "q")
    wait(lambda: 'queue_name="q"' not in controllers.get("/metrics"))


def test_children_close_and_open_with_their_parent(user):
    for name, parent in (("q1", "root"), ("q11", "q1"), ("q111", "q11"), ("q12", "q1")):
        user.create(queue(name, parent=parent))
    user.command("CloseQueue", kinds.QUEUE, "q12")
    user.command("CloseQueue", kinds.QUEUE, "q1")
    state_becomes(user, "q111", "Closed")

    user.command("OpenQueue", kinds.QUEUE, "q11")
    assert "Open the parent queue first" in user.event("OpenQueue", about="q11")
    state_becomes(user, "q11", "Closed")
    user.command("OpenQueue", kinds.QUEUE, "q1")
    state_becomes(user, "q111", "Open")
    state_becomes(user, "q12", "Closed")
    wait(lambda: "leaf queue" in user.refusal(job(queue="q1")))
    assert "child queue" in user.failure(lambda: user.delete(kinds.QUEUE, "q1"))


def test_without_the_webhook_a_wrong_tree_is_reported_by_an_event(user):
    user.create(queue("small", capability={"cpu": "4"}))
    user.create(queue("large", capability={"cpu": "8"}, parent="small"))

    assert "exceeds its ancestor's capability=4" in user.event("InvalidSpec", about="large")


def workload(user, resource, annotations):
    template = {"metadata": {"labels": {"a": "b"}}, "spec": pod_spec(restartPolicy="Always")}
    spec = {"replicas": 5, "selector": {"matchLabels": {"a": "b"}}, "template": template}
    return user.create(obj(resource, "owner", spec, annotations=annotations))


def plain_pod(user, name, owner=None, resource=None, annotations=None, scheduler="volcano"):
    meta = owned_meta(resource, owner, name) if owner else {"name": name}
    meta |= {"annotations": annotations or {}}
    spec = pod_spec({"cpu": "1"}, GPU, schedulerName=scheduler)
    return user.create(obj(kinds.POD, name, spec) | {"metadata": meta})


def group_of(user, pod):
    """Leave a pod waiting, as a scheduler would, and return the PodGroup that it then names."""
    waits = {"status": {"conditions": [{"type": keys.POD_SCHEDULED, "status": "False"}]}}
    user.patch(kinds.POD, pod, waits, "status")
    return user.get(
        kinds.POD_GROUP, wait(lambda: user.field(kinds.POD, pod, "metadata", "annotations", keys.GROUP_NAME))
    )


def not_blocking(meta):
    return [{key: one[key] for key in one.keys() - {"blockOwnerDeletion"}} for one in meta["ownerReferences"]]


def test_p2_p4_p9_a_bare_pod_of_ours_gets_a_group_and_others_do_not(user):
    plain_pod(user, "other-scheduler", scheduler="default-scheduler")
    plain_pod(user, "annotated", annotations={keys.GROUP_NAME: "mine"})
    pod = plain_pod(user, "p", annotations={keys.TOPOLOGY_HIGHEST_TIER: "2"})

    group = group_of(user, "p")
    assert list(user.all(kinds.POD_GROUP)) == [f"podgroup-{pod['metadata']['uid']}"]
    assert group["metadata"]["ownerReferences"] == not_blocking(owned_meta(kinds.POD, pod, ""))
    assert group["spec"]["networkTopology"] == {"mode": "hard", "highestTierAllowed": 2}
    assert (group["spec"]["minMember"], group["status"]["phase"]) == (1, "Pending")


@pytest.mark.parametrize("resource", [kinds.REPLICA_SET, kinds.STATEFUL_SET], ids=lambda one: one.kind)
def test_p1_p3_p5_p6_p10_the_pods_of_a_workload_share_one_group_that_follows_it(user, resource):
    owner = workload(user, resource, {keys.GROUP_MIN_MEMBER: "3", "volcano.sh/x": "y", keys.JDB_MIN_AVAILABLE: "2"})
    pods = [plain_pod(user, f"p{i}", owner, resource, {keys.JDB_MIN_AVAILABLE: "1"}) for i in range(5)]

    [name] = {group_of(user, f"p{i}")["metadata"]["name"] for i in range(5)}
    group = user.get(kinds.POD_GROUP, name)
    assert name == f"podgroup-{owner['metadata']['uid']}"
    assert group["metadata"]["ownerReferences"] == not_blocking(pods[0]["metadata"])
    assert group["metadata"]["annotations"] == {"volcano.sh/x": "y", keys.JDB_MIN_AVAILABLE: "1"}
    assert (group["spec"]["minMember"], group["spec"]["minResources"]["cpu"]) == (3, "3")
    user.patch(resource, "owner", {"metadata": {"annotations": {keys.GROUP_MIN_MEMBER: "2"}}})
    wait(lambda: user.field(kinds.POD_GROUP, name, "spec", "minResources", "nvidia.com/gpu"), "2")
    user.patch(resource, "owner", {"spec": {"replicas": 0}})
    wait(lambda: user.all(kinds.POD_GROUP), {})


def test_the_group_of_a_stateful_set_moves_to_the_queue_that_its_new_pod_names(user):
    owner = workload(user, kinds.STATEFUL_SET, {})
    for name in ("old", "new"):
        user.create(queue(name))
        state_becomes(user, name, "Open")
        plain_pod(user, name, owner, kinds.STATEFUL_SET, {keys.QUEUE_NAME: name})

        assert group_of(user, name)["spec"]["queue"] == name


def batch_job(user, annotations):
    spec = {"template": {"spec": pod_spec(restartPolicy="Never")}}
    return user.create(obj(kinds.BATCH_JOB, "owner", spec, annotations=annotations))


@pytest.mark.parametrize(("of_pod", "expected"), [({}, "of-job"), ({keys.QUEUE_NAME: "own"}, "own")])
def test_the_group_of_a_job_is_in_the_queue_of_its_pods_or_else_of_the_job(user, of_pod, expected):
    user.create(queue(expected))
    state_becomes(user, expected, "Open")
    plain_pod(user, "p", batch_job(user, {keys.QUEUE_NAME: "of-job"}), kinds.BATCH_JOB, of_pod)

    assert group_of(user, "p")["spec"]["queue"] == expected


@pytest.mark.parametrize("of_pod", [{}, {keys.QUEUE_NAME: "default"}])
def test_the_group_of_a_job_moves_with_it_unless_its_pods_name_a_queue(user, of_pod):
    name = f"moved-{len(of_pod)}"
    user.create(queue(name))
    state_becomes(user, name, "Open")
    owner = batch_job(user, {})
    plain_pod(user, "p", owner, kinds.BATCH_JOB, of_pod)
    user.patch(kinds.POD, "p", {"metadata": {"labels": {keys.BATCH_CONTROLLER_UID: owner["metadata"]["uid"]}}})
    group = group_of(user, "p")["metadata"]["name"]

    def annotate(key, text):
        user.patch(kinds.BATCH_JOB, owner["metadata"]["name"], {"metadata": {"annotations": {key: text}}})

    def queue_after(text):
        annotate(keys.QUEUE_NAME, text)
        for mark in ("1h", "2h"):  # the second shows that the controller is done with the edit
            annotate(keys.MIN_RUNTIME, mark)
            wait(lambda: user.field(kinds.POD_GROUP, group, "metadata", "annotations", keys.MIN_RUNTIME), mark)
        return user.field(kinds.POD_GROUP, group, "spec", "queue")

    assert [queue_after(text) for text in (None, name, None)] == ["default", "default" if of_pod else name, "default"]


@pytest.mark.parametrize("resource", [kinds.JOB, kinds.BATCH_JOB, kinds.STATEFUL_SET], ids=lambda one: one.full_name)
def test_a_group_follows_the_minimum_run_time_of_its_owner(user, resource):
    if resource == kinds.JOB:
        owner = user.create(job())
    else:
        owner = batch_job(user, {}) if resource == kinds.BATCH_JOB else workload(user, resource, {})
        plain_pod(user, "p", owner, resource)
    [name] = wait(lambda: user.all(kinds.POD_GROUP))

    for text in ("1h", "2h", None):
        user.patch(resource, owner["metadata"]["name"], {"metadata": {"annotations": {keys.MIN_RUNTIME: text}}})
        wait(lambda: [user.field(kinds.POD_GROUP, name, "metadata", "annotations", keys.MIN_RUNTIME)], [text])


def test_hypernodes_follow_the_labels_of_nodes(user, plane):
    def members():
        found = user.all(kinds.HYPER_NODE).values()
        return sorted((one["spec"]["tier"], one.get("status", {}).get("nodeCount", -1)) for one in found)

    for name, rack in (("n0", "a"), ("n1", "a"), ("n2", "b")):
        user.create(obj(kinds.NODE, name, labels={"rack": rack, "row": "1"}))
    user.create(hypernode("by-hand", {"regexMatch": {"pattern": "^n"}}))
    levels = "[{nodeLabel: row}, {nodeLabel: rack}, {nodeLabel: kubernetes.io/hostname}]"
    types = f"{{a2: {levels}}}"
    text = f"networkTopologyDiscovery: [{{source: label, enabled: true, config: {{networkTopologyTypes: {types}}}}}]"
    conf = obj(kinds.CONFIG_MAP, "volcano-controller-configmap") | {"data": {"volcano-controller.conf": text}}
    plane.request("POST", kinds.CONFIG_MAP.path("volcano-system"), conf)

    wait(members, [(1, 1), (1, 2), (1, 3), (2, 2)])
    user.delete(kinds.NODE, "n2")
    wait(members, [(1, 2), (1, 2), (2, 1)])
