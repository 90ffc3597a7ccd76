"""The actions evict only pods whose eviction is allowed and helps, and the cheapest of them, under both profiles."""

from itertools import product

import pytest

from tests.actions.eviction.rivals import ACTIONS, cluster, evicted
from tests.support.harness import SessionWorld
from tests.support.racks import gang
from vcsched.kube.keys import DISRUPTION_TARGET, HOSTNAME
from vcsched.kube.link import Evict
from vcsched.model.status import BOUND
from vcsched.simulator.storage.registry import stamp_of
from vcsched.simulator.world import role

pytestmark = pytest.mark.slow
profiles = pytest.mark.parametrize("profile", ["default", "reference"])
gang_actions = pytest.mark.parametrize("action", ["gangpreempt", "gangreclaim"])


def has_not_started(pod):
    pod["status"] = {"phase": "Pending"}


@gang_actions
@profiles
def test_a_job_loses_only_as_many_surplus_pods_as_are_needed(action, profile):
    world, victim, job = cluster(action, profile, cpus=8)
    world.running("v", on="n0", pods=8, **victim)
    world.gang("job", pods=3, **job)

    assert len(evicted(world)) == 3


@gang_actions
@profiles
def test_no_pod_is_evicted_on_a_node_that_the_job_does_not_use(action, profile):
    world, victim, job = cluster(action, profile, nodes=3)
    world.running("v", on=["n0", "n1", "n2"], pods=12, **victim)
    world.gang("job", **job | {"cpu": 2})

    nodes = [world.get("Pod", name)["spec"]["nodeName"] for name in evicted(world)]

    assert (len(nodes), len(set(nodes))) == (2, 1)


@profiles
def test_a_pod_on_an_unused_node_is_evicted_if_the_queue_needs_its_part(profile):
    world, victim, job = cluster("gangpreempt", profile, nodes=2)
    world.get("Queue", "default")["spec"]["capability"] = {"cpu": "4"}
    world.running("v", on="n0", pods=4, **victim)
    world.gang("job", node_selector={HOSTNAME: "n1"}, **job)

    assert len(evicted(world)) == 1


@gang_actions
@profiles
def test_a_second_job_uses_what_the_victim_of_the_first_leaves_over(action, profile):
    world, victim, job = cluster(action, profile, nodes=2)
    for number in range(2):
        world.running(f"v{number}", on=f"n{number}", **victim | {"cpu": 4})
        world.gang(f"job{number}", **job)

    assert len(evicted(world)) == 1
    assert len({status.nominated for status in world.marks().values()} - {None}) == 1
    assert all(world.marks()[f"default/job{number}-0"].nominated for number in range(2))


@gang_actions
@profiles
def test_nothing_is_evicted_if_a_later_domain_has_enough_terminating_pods(action, profile):
    world, victim, job = cluster(action, profile, nodes=2)
    for number in range(2):
        world.hypernode(f"rack{number}", 1, nodes=[f"n{number}"])
        pods = world.running(f"v{number}", on=f"n{number}", pods=4, **victim).pods
    for pod in pods[:2]:
        pod["metadata"]["deletionTimestamp"] = stamp_of(world.now + 30)
    gang(world, "job", 2, 1, **job)

    assert evicted(world) == []


@pytest.mark.parametrize("order", [("small", "large"), ("large", "small")])
@profiles
def test_among_equal_priorities_the_gang_that_loses_least_goes_whatever_its_age(order, profile):
    tiers = "[{plugins: [{name: priority}, {name: gang}, {name: predicates}]}]"  # drf would order the victims
    world = SessionWorld(f"actions: allocate, gangpreempt\ntiers: {tiers}\ncompatibility: {{profile: {profile}}}")
    world.node("n0", cpu=6)
    world.priority_class("high", 100)
    victim, job = {"cpu": 1}, {"cpu": 1, "priority_class": "high"}
    for name in order:
        world.running(name, on="n0", pods=2 if name == "small" else 4, min_member=None, **victim)
    world.gang("job", pods=2, **job)

    assert evicted(world) == ["small-0", "small-1"]


@gang_actions
@pytest.mark.parametrize("never", ["a", "b"])
@profiles
def test_nothing_is_evicted_for_a_gang_that_needs_victims_for_a_pod_that_never_preempts(action, never, profile):
    world, victim, job = cluster(action, profile)
    world.running("v", on="n0", pods=4, **victim)
    world.gang("job", roles={"a": 1, "b": 1} | {never: role(1, spec={"preemptionPolicy": "Never"})}, **job)

    assert evicted(world) == []


@gang_actions
@profiles
def test_the_pods_that_a_disruption_budget_protects_stay_and_others_go(action, profile):
    world, victim, job = cluster(action, profile, more="  - name: pdb")
    world.running("v", on="n0", pods=4, **victim)
    for number in 0, 3:
        world.get("Pod", f"v-{number}")["metadata"]["labels"]["app"] = "kept"
    budget = {"spec": {"selector": {"matchLabels": {"app": "kept"}}}, "status": {"disruptionsAllowed": 0}}
    meta = {"name": "budget", "namespace": "default"}
    world.add({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": meta, **budget})
    world.gang("job", **job)

    assert evicted(world) in (["v-1"], ["v-2"])


@gang_actions
@profiles
def test_nothing_is_evicted_if_a_host_port_would_still_be_taken(action, profile):
    world, victim, job = cluster(action, profile)
    world.pod("listener", node="n0", scheduler="default-scheduler", ports=[80])
    world.running("v", on="n0", pods=4, **victim)
    world.gang("job", ports=[80], **job)

    assert evicted(world) == []


@pytest.mark.parametrize(
    ("action", "profile"),
    [*product(ACTIONS, ["default"]), *product(["gangpreempt", "gangreclaim"], ["reference"])],
)
@pytest.mark.parametrize("unstarted", [0, 2])
def test_a_pod_that_has_not_started_goes_before_one_that_has_done_work(action, unstarted, profile):
    world, victim, job = cluster(action, profile)
    pods = world.running("v", on="n0", pods=4, **victim).pods
    for pod in pods:
        pod["status"]["startTime"] = stamp_of(world.now - 600)
    has_not_started(pods[unstarted])
    world.gang("job", **job)

    assert evicted(world) == [f"v-{unstarted}"]


@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
@pytest.mark.parametrize("unstarted", [1, 4])
@profiles
def test_a_gang_whose_pods_cannot_pull_their_image_is_reclaimed(action, unstarted, profile):
    world, victim, job = cluster(action, profile)
    for pod in world.running("v", on="n0", pods=4, min_member=4, **victim).pods[:unstarted]:
        has_not_started(pod)
    world.gang("job", pods=4, **job)

    assert len(evicted(world)) == (0 if (action, profile) == ("reclaim", "reference") else 4)


@profiles
def test_a_victim_that_is_spared_after_all_still_counts_as_not_started(profile):
    world, victim, job = cluster("preempt", profile, cpus=1)
    has_not_started(world.running("v", on="n0", **victim).pods[0])
    world.gang("job", pods=2, **job)

    assert evicted(world) == []
    assert world.task("v-0").status == BOUND
    assert not any(written.status.running for written in world.statuses().values())


@pytest.mark.parametrize("action", ACTIONS)
@profiles
def test_a_node_that_a_later_plugin_refuses_for_good_loses_no_pod(action, profile):
    world, victim, job = cluster(action, profile, cpus=1, more="  - name: nodegroup")
    world.running("v", on="n0", ports=[80], **victim)
    queue = world.get("Queue", job.get("queue", "default"))
    queue["spec"]["affinity"] = {"nodeGroupAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": ["other"]}}
    world.gang("job", ports=[80], **job)

    assert evicted(world) == []


@pytest.mark.parametrize("action", ACTIONS)
def test_only_a_preempted_pod_is_told_of_a_higher_priority(action):
    world, victim, job = cluster(action, "default", cpus=1)
    world.running("v", on="n0", **victim)
    world.gang("job", **job)
    world.session()

    (said,) = [each.message for each in world.of_type(Evict)[0].conditions if each.type == DISRUPTION_TARGET]
    assert ("priority" in said, "borrowed" in said) == ("preempt" in action, "reclaim" in action)
