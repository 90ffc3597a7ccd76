"""NamespaceQueues: authorisation by the parent, conditions, and limits (spec 12)."""

import pytest

from tests.support.cache.tenants import own, tenants
from tests.support.plugins.configuring import conf
from vcsched.kube.link import QueueStatus, SetStatus


def conditions(world, name):
    written = [m.fields["conditions"] for m in world.of_type(SetStatus) if m.name == name and "conditions" in m.fields]
    return {each["type"]: each["status"] if each["status"] == "True" else each["reason"] for each in written[-1]}


def test_jobs_run_within_the_limits_of_their_queue_and_of_its_parent():
    world = tenants()
    own(world, "small", capability={"cpu": "1"})
    own(world, "rest")
    for name in ("small", "rest"):
        world.gang(name, pods=5, min_member=1, cpu=1, queue=f"namespace/{name}", namespace="team")
    world.session()
    assert (world.bound("small", "team"), world.bound("rest", "team")) == (1, 3)
    assert conditions(world, "small") == {"Authorized": "True", "Ready": "True"}
    assert {m.name: m.fields["allocated"]["cpu"] for m in world.of_type(SetStatus) if "allocated" in m.fields} == {
        "small": "1",
        "rest": "3",
    }
    assert {m.name: m.allocated["cpu"] for m in world.of_type(QueueStatus)}["lab"] == "4"


@pytest.mark.parametrize("reference", ["namespace/q", "team/q", "q"])
def test_a_job_cannot_use_the_queue_of_another_namespace(reference):
    world = tenants()
    own(world, "q")
    world.gang("job", cpu=1, queue=reference, namespace="other")
    world.session()
    assert "does not exist" in world.why("job", "other")


def test_an_unauthorised_queue_waits_and_does_not_disturb_its_parent():
    world = tenants(allowed=())
    own(world, "q", guarantee={"resource": {"cpu": "16"}})
    world.gang("tenant", cpu=1, queue="namespace/q", namespace="team")
    world.gang("admin", cpu=4, queue="lab")
    world.session()
    assert (world.bound("tenant", "team"), world.bound("admin")) == (0, 1)
    assert conditions(world, "q") == {"Authorized": "NamespaceNotAllowed", "Ready": "NamespaceNotAllowed"}
    assert "add it to that Queue's spec.allowedNamespaces" in world.why("tenant", "team")


def test_authorisation_can_be_revoked_and_given_back_and_running_pods_keep_counting():
    world = tenants(allowed=["*"])
    own(world, "top")
    own(world, "leaf", parent="top")
    world.running("old", on=next(world.of("Node"))["metadata"]["name"], cpu=3, queue="namespace/leaf", namespace="team")
    world.session()
    for allowed, bound in (([], 0), (["team"], 1)):
        world.get("Queue", "lab")["spec"]["allowedNamespaces"] = allowed
        world.upsert([world.get("Queue", "lab")])
        if not allowed:
            world.gang("new", pods=2, min_member=1, cpu=1, queue="namespace/leaf", namespace="team")
        world.now += 6
        world.session()
        assert (world.bound("new", "team"), conditions(world, "leaf")["Ready"] == "True") == (bound, bool(allowed))
        assert world.scheduler.queue_statuses.held(world.cache.cluster_state.queues["lab"])[0] == 3000 + 1000 * bound


@pytest.mark.parametrize(
    ("spec", "reason"),
    [
        ({"parent": "cluster/root"}, "InvalidParent"),
        ({"parent": "cluster/none"}, "ParentNotFound"),
        ({"parent": "cluster/team/older"}, "ParentNotFound"),
        ({"parent": "q"}, "HierarchyCycle"),
        ({"capability": {"cpu": "5"}}, "InvalidResources"),
        ({"deserved": {"cpu": "2"}}, "InvalidResources"),
        ({"deserved": {"cpu": "much"}}, "InvalidResources"),
    ],
)
def test_a_faulty_queue_is_not_ready_and_its_sibling_is(spec, reason):
    world = tenants()
    own(world, "older", deserved={"cpu": "3"})
    own(world, "q", **spec)
    world.session()
    assert (conditions(world, "older")["Ready"], conditions(world, "q")["Ready"]) == ("True", reason)


@pytest.mark.parametrize("plugins", [["proportion"], ["capacity"], []])
def test_without_hierarchical_capacity_no_job_starts(plugins):
    world = tenants(conf(["gang", *plugins]))
    own(world, "q")
    world.gang("job", cpu=1, queue="namespace/q", namespace="team")
    world.session()
    assert (world.bound("job", "team"), conditions(world, "q")) == (
        0,
        {"Authorized": "True", "Ready": "PluginUnsupported"},
    )


def test_nothing_is_written_once_the_status_is_shown_and_a_deleted_queue_is_gone():
    world = tenants()
    queue = own(world, "q")
    world.session()
    queue["status"] = {key: value for m in world.of_type(SetStatus) for key, value in m.fields.items()}
    world.upsert([queue])
    world.reply()
    world.writes.clear()
    world.now += 60
    world.session(2)
    assert world.of_type(SetStatus) == []
    world.delete(queue)
    world.session()
    assert "team/q" not in world.cache.cluster_state.queues
