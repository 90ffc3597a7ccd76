"""Devices in queues: the quota by class, the status, and preempt, reclaim and reservation."""

import pytest

from tests.support.device_world import DeviceWorld
from tests.support.plugins.configuring import conf
from vcsched.answers.questions.queue import queue as explain_queue
from vcsched.answers.questions.queues import queues
from vcsched.answers.trials.never import never
from vcsched.kube.link import PodStatus, QueueStatus
from vcsched.model.waiting import codes
from vcsched.simulator.devices import DRIVER
from vcsched.simulator.storage.registry import stamp_of

GPUS, CORES = f"deviceclass/{DRIVER}", f"cores.deviceclass/{DRIVER}"
SHAREABLE = {"capacity": {"cores": 1000}, "fields": {"allowMultipleAllocations": True}}


def configured(*plugins, actions="enqueue, allocate, backfill"):
    listed = ", ".join(each if "{" in each else f"{{name: {each}}}" for each in ("priority", "gang", *plugins))
    return DeviceWorld(f'actions: "{actions}"\ntiers: [{{plugins: [{listed}, {{name: predicates}}]}}]')


def allocated(world, queue):
    world.now += 10
    world.session()
    return [write.allocated for write in world.of_type(QueueStatus) if write.name == queue][-1]


@pytest.mark.limit
def test_a_job_above_the_device_quota_is_admitted_and_starts_when_devices_are_released():
    world = configured("capacity")
    world.gpu_nodes(1, 8)
    world.queue("q", capability={GPUS: 4})
    world.claim_template("three", count=3)
    for name in ("first", "second"):
        world.gang(name, queue="q", cpu=1, devices={"gpu": "three"})
    world.run(2)
    assert (world.bound("second"), world.job("second").phase, allocated(world, "q")[GPUS]) == (0, "Inqueue", "3")
    assert f"queue q may use {GPUS} 4 (3 taken)" in world.why("second")

    world.end("first-0")
    world.run()
    assert world.bound("second") == 1


def test_a_shared_claim_counts_once_in_its_queue_and_in_the_parent():
    world = configured("{name: capacity, enableHierarchy: true}")
    world.gpu_nodes(1, 8)
    world.queue("root")
    world.queue("team", parent="root", capability={GPUS: 3})
    world.queue("q", parent="team")
    world.resource_claim("common", count=2)
    world.claim_template("one")
    world.gang("sharing", pods=3, queue="q", devices=["common"])
    world.run()
    world.gang("own", pods=2, min_member=1, queue="q", devices={"gpu": "one"})
    world.run(2)
    assert (world.bound("sharing"), world.bound("own"), allocated(world, "team")[GPUS]) == (3, 1, "3")

    for index, held in enumerate(("3", "3", "2")):
        world.end(f"sharing-{index}")
        world.run()
        assert allocated(world, "q")[GPUS] == held


@pytest.mark.limit
def test_consumable_capacity_has_a_quota():
    world = configured("capacity")
    world.gpu_nodes(1, 1, **SHAREABLE)
    world.queue("q", capability={GPUS: 4, CORES: 400})
    for name, cores in (("first", 300), ("second", 200)):
        world.resource_claim(name, capacity={"cores": cores})
        world.gang(name, queue="q", cpu=1, devices=[name])
    world.run(2)
    assert (world.bound("second"), allocated(world, "q")[CORES]) == (0, "300")
    assert f"queue q may use {CORES} 400 (300 taken); this pod needs 200" in world.why("second")

    world.end("first-0")
    world.run()
    assert world.bound("second") == 1


@pytest.mark.limit
@pytest.mark.parametrize(
    ("plugin", "capability"),
    [
        ("{name: capacity, arguments: {capacity.DynamicResourceAllocationEnable: false}}", {GPUS: 1}),
        ("capacity", {GPUS: 0}),
        ("capacity", {GPUS: "1e400"}),
        ("capacity", {"deviceclass/other": 1}),
    ],
)
def test_devices_are_not_limited_without_a_quota_for_their_class(plugin, capability):
    world = configured(plugin)
    world.gpu_nodes(1, 8)
    world.queue("q", capability=capability)
    world.claim_template("three", count=3)
    world.gang("g", queue="q", cpu=1, devices={"gpu": "three"})
    world.run()
    world.gang("later", pods=2, queue="q", cpu=1, devices={"gpu": "three"})
    world.run(2)

    assert world.bound("g") == 1
    assert never(world.scheduler, world.job("later")) == ""
    assert [cause.stage for cause in world.scheduler.diagnoser.diagnose(world.job("later")).causes] == [codes.NO_ROOM]
    usage = explain_queue(world.cache, world.scheduler, {"key": "q"}).queue_usage
    shown = [row for row in usage.resources if row.resource == GPUS]
    shown += queues(world.cache, world.scheduler, {"resource": GPUS}).queues
    assert all(float(row.used) <= float(row.limit or "inf") for row in shown)


@pytest.mark.parametrize("options", [{}, SHAREABLE])
def test_preemption_evicts_only_the_pod_with_the_wanted_device_and_waits_for_its_deallocation(options):
    world = configured(actions="enqueue, allocate, preempt")
    world.gpu_nodes(1, 3, **options)
    world.priority_class("high", 100)
    world.claim_template("any")
    world.claim_template("some", selector=f'device.attributes["{DRIVER}"].index > 0')
    world.gang("low", pods=3, min_member=1, cpu=1, devices={"gpu": "any"})
    world.gang("plain", cpu=1)
    world.run()
    world.gang("high", cpu=1, priority_class="high", devices={"gpu": "some"})
    world.run(2)
    (victim,) = [name.removeprefix("default/") for name in world.evicted()]
    device = world.given(victim)
    assert (device != ["n-0/gpu-0"], world.bound("high")) == (True, 0)

    world.end(victim, deallocate=False)
    world.run(2)
    assert (len(world.evicted()), world.bound("high")) == (1, 0)
    assert {write.nominated for write in world.of_type(PodStatus)} - {None} == {"n-0"}
    world.deallocate(victim)
    world.run()
    assert world.given("high-0") == device


@pytest.mark.parametrize("actions", ["allocate, preempt", "preempt, allocate", "allocate, gangpreempt"])
def test_the_replacement_of_a_victim_does_not_take_the_claim_whose_device_the_preemptor_waits_for(actions):
    """A ReplicaSet creates the replacement at once, and it names the same claim."""
    world = configured(actions=f"enqueue, {actions}")
    world.gpu_nodes(1, 1)
    world.priority_class("high", 100)
    world.resource_claim("model")
    world.claim_template("one")
    (victim,) = world.gang("serve", min_member=0, cpu=1, devices=["model"]).pods
    world.run()
    world.gang("urgent", cpu=1, priority_class="high", devices={"gpu": "one"})
    world.run()
    victim["metadata"]["deletionTimestamp"] = stamp_of(world.now + 30)
    world.upsert([victim])
    world.gang("again", cpu=1, devices=["model"])

    world.run(3)
    assert "default/model is being deallocated, because another pod waits for its devices" in world.why("again")
    world.end("serve-0", deallocate=False)
    world.run(3)
    world.deallocate("serve-0")
    world.run(2)

    assert (world.evicted(), world.given("urgent-0"), world.bound("again")) == (["default/serve-0"], ["n-0/gpu-0"], 0)
    world.end("urgent-0")
    world.run(2)
    assert world.given("again-0") == ["n-0/gpu-0"]


def test_a_replacement_shares_the_claim_of_a_terminating_pod_if_nobody_waits_for_its_device():
    world = configured(actions="enqueue, allocate, preempt")
    world.gpu_nodes(1, 1)
    world.resource_claim("model")
    (old,) = world.gang("old", cpu=1, devices=["model"]).pods
    world.run()
    old["metadata"]["deletionTimestamp"] = stamp_of(world.now + 30)
    world.upsert([old])
    world.gang("new", cpu=1, devices=["model"])

    world.run()

    assert world.bound("new") == 1


@pytest.mark.parametrize("profile", ["default", "reference"])
def test_a_gang_that_waits_for_a_terminating_pod_keeps_no_device_beyond_the_session(profile):
    world = DeviceWorld(conf(["gang", "predicates"], compatibility={"profile": profile}))
    world.gpu_nodes(1, 2, cpu=4)
    world.claim_template("one")
    world.claim_template("two", count=2)
    world.pod("old", node="n-0", cpu=2)["metadata"]["deletionTimestamp"] = stamp_of(world.now + 30)
    pods = world.gang("waits", pods=2, cpu=2, devices={"gpu": "one"}).pods
    world.run(2)
    assert (world.binds(), world.taken()) == ({}, 0)

    for pod in pods:
        world.delete(pod)
    world.gang("next", cpu=1, devices={"gpu": "two"})
    world.run()

    assert world.given("next-0") == ["n-0/gpu-0", "n-0/gpu-1"]


@pytest.mark.parametrize("profile", ["default", "reference"])
@pytest.mark.parametrize("options", [{}, SHAREABLE])
def test_two_preemptors_evict_one_pod_each_and_get_different_devices(options, profile):
    actions = "enqueue, allocate, preempt"
    world = DeviceWorld(conf(["priority", "gang", "predicates"], actions=actions, compatibility={"profile": profile}))
    world.gpu_nodes(1, 3, **options)
    world.priority_class("high", 100)
    world.claim_template("one")
    world.gang("low", pods=3, min_member=0, devices={"gpu": "one"})
    world.run()
    for name in "ab":
        world.gang(name, priority_class="high", devices={"gpu": "one"})
    world.run()
    victims = [key.removeprefix("default/") for key in world.evicted()]
    freed = sorted(device for victim in victims for device in world.given(victim))
    for victim in victims:
        world.end(victim)
    world.run(2)

    assert (len(world.evicted()), sorted(world.given("a-0") + world.given("b-0"))) == (2, freed)


def test_a_shared_claim_is_freed_only_by_evicting_all_its_pods():
    world = configured(actions="enqueue, allocate, preempt")
    world.gpu_nodes(1, 1)
    world.priority_class("high", 100)
    world.resource_claim("common")
    world.resource_claim("own")
    world.gang("low", pods=2, min_member=0, cpu=1, devices=["common"])
    world.pod("plain", gang="low", cpu=1)
    world.run()
    world.gang("high", cpu=1, priority_class="high", devices=["own"])
    world.run()

    assert sorted(world.evicted()) == ["default/low-0", "default/low-1"]


@pytest.mark.parametrize("plugin", ["proportion", "capacity"])
def test_a_queue_reclaims_its_share_of_devices(plugin):
    world = configured(plugin, actions="enqueue, allocate, reclaim")
    world.gpu_nodes(1, 4)
    world.claim_template("one")
    for name in "ab":
        world.queue(name, deserved={GPUS: 2})
    world.gang("a", queue="a", pods=4, min_member=1, devices={"gpu": "one"})
    world.run()
    world.gang("b", queue="b", pods=3, min_member=2, devices={"gpu": "one"})
    world.run(3)
    assert len(world.evicted()) == 2

    for victim in world.evicted():
        world.end(victim.removeprefix("default/"))
    world.run()
    assert world.bound("b") == 2


def test_a_reservation_keeps_devices_for_a_gang_that_has_waited_long():
    world = configured("reservation")
    world.gpu_nodes(1, 2)
    world.claim_template("one")
    world.claim_template("two", count=2)
    world.gang("running", cpu=1, devices={"gpu": "one"})
    world.run()
    world.gang("big", cpu=1, devices={"gpu": "two"})
    world.run()
    world.now += 86_400
    world.run(2)
    world.gang("small", cpu=1, devices={"gpu": "one"})
    world.run()
    assert (world.job("big").reserved is not None, world.bound("small")) == (True, 0)

    world.end("running-0")
    world.run()
    assert world.bound("big") == 1
