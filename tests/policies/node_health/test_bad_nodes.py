"""Ready nodes that reject pods, on which programs fail, that have a bad condition, or that have lost a device."""

import pytest

from tests.support.harness import configuration_of
from tests.support.node_health.worlds import EVICTING, GPU, HOUR, ONE, REJECTED, SHIPPED, WHOLE, Cluster
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.podgroup import podgroup
from vcsched.answers.trials.when import when
from vcsched.kube import keys
from vcsched.policies.node_health.tracker import NodeHealth

CONDITIONS = {"predicate.BadNodeConditions": "KernelDeadlock, GPUReady=False"}


def rejecting(nodes: int, **arguments) -> Cluster:
    world = Cluster(nodes, **arguments)
    assert world.start("train", **ONE) == {"n-0"}
    world.end("train-0", reason=REJECTED)
    return world


def test_a_retry_prefers_another_node_and_returns_if_there_is_none():
    world = Cluster(2)
    world.running("attracts", on="n-0", cpu=1, requests={GPU: 6})
    assert world.start("train", **ONE) == {"n-0"}

    world.end("train-0")
    assert world.retry("train", "second", **ONE) == {"n-1"}
    assert world.start("other", **ONE) == {"n-0"}
    world.end("second")
    assert world.retry("train", "third", **ONE)


def test_a_gang_avoids_only_the_node_of_the_rank_that_failed_first():
    world = Cluster(4)
    world.start("train", pods=2, **WHOLE)
    pod_on = {node: key.partition("/")[2] for key, node in world.binds().items()}
    world.end(pod_on["n-1"])
    world.end(pod_on["n-0"])

    world.retry("train", "again-0", **WHOLE)
    assert world.retry("train", "again-1", **WHOLE) == {"n-0", "n-2"}


@pytest.mark.parametrize(
    "status", [{"reason": "DeadlineExceeded"}, {"conditions": [{"type": "DisruptionTarget", "status": "True"}]}]
)
def test_a_pod_that_was_ended_says_nothing_about_its_node(status):
    world = Cluster(2)
    world.start("train", **ONE)
    world.end("train-0", **status)

    assert world.retry("train", "second", **ONE) == {"n-0"}


@pytest.mark.parametrize(
    "status",
    [
        {},
        {"reason": "SysctlForbidden"},
        {"reason": "AppArmor"},
        {"reason": "TopologyAffinityError"},
        {"reason": REJECTED, "message": "invalid request: maximum request size for shared resources is 1; found 2"},
    ],
)
def test_failures_that_a_user_can_cause_only_lower_the_rank_of_a_node_until_a_pod_succeeds(status):
    world = Cluster(2)
    assert [world.start(name, **ONE) for name in "xyz"] == [{"n-0"}] * 3
    for name in "xyz":
        world.end(f"{name}-0", **status)

    assert [world.start(name, **WHOLE) for name in "ab"] == [{"n-1"}, {"n-0"}]
    assert "tried last: pods keep failing there" in world.explained("n-0")
    world.end("b-0", "Succeeded")
    world.after(1)
    assert "tried last" not in world.explained("n-0")


@pytest.mark.parametrize("status", [{}, {"reason": "SysctlForbidden"}], ids=["crash", "rejection"])
@pytest.mark.parametrize("has_owners", [False, True], ids=["no owner", "an owner for each pod"])
def test_the_failures_of_two_jobs_do_not_mark_a_node_for_other_jobs(status, has_owners):
    world = Cluster(2)
    for name in ("sweep", "again"):
        for pod in world.gang(name, pods=4, min_member=1, **ONE).pods:
            owner = {"apiVersion": "batch/v1", "kind": "Job"} | dict.fromkeys(("name", "uid"), pod["metadata"]["name"])
            pod["metadata"]["ownerReferences"] = [owner] * has_owners
    world.after(0)
    assert world.nodes_of("sweep") == world.nodes_of("again") == {"n-0"}
    for number in range(4):
        world.end(f"sweep-{number}", **status)
        world.end(f"again-{number}", **status)

    assert world.start("other", **WHOLE) == {"n-0"}
    assert not world.cache.part(NodeHealth).marked


def test_a_pod_that_names_its_node_cannot_set_it_aside():
    world = Cluster(2)
    world.pod("pinned", node="n-0", **ONE)["status"] = {"phase": "Pending"}
    world.sync()
    world.end("pinned", reason=REJECTED)

    assert not world.set_aside()


def test_a_lack_of_resources_sets_a_node_aside_only_if_it_repeats():
    world, found = Cluster(1), []
    for name in "abc":
        world.start(name, **ONE)
        world.end(f"{name}-0", reason="OutOfpods")
        found.append(world.set_aside())

    assert found == [set(), set(), {"n-0"}]


@pytest.mark.slow
def test_a_node_that_rejects_a_pod_is_set_aside_and_everybody_is_told():
    world = rejecting(2)

    assert world.retry("train", "second", **ONE) == {"n-1"}
    assert not world.start("waits", tolerations=[{"operator": "Exists"}], **WHOLE)
    assert world.why("waits") == (
        "7 of 8 GPUs free on the only node that it can use; this pod needs 8; "
        "node n-0 is set aside: the kubelet rejects pods"
    )
    assert [(each.about.kind, each.about.name) for each in world.events("NodeSetAside")] == [("Node", "n-0")]
    assert b"\nvcsched_nodes_set_aside 1.0" in world.scheduler.metrics.exposition()
    assert "no pod: set aside" in world.explained("n-0")
    assert f"the kubelet rejects pods ({REJECTED})" in world.explained("n-0")
    assert "set aside (the kubelet rejects pods): n-0" in world.listed()
    assert world.ask(capacity)["groups"][0]["free"][GPU] == "7"

    world.after(300)
    assert world.nodes_of("waits") == {"n-0"}
    assert len(world.events("NodeReturned")) == 1
    assert b"\nvcsched_nodes_set_aside 0.0" in world.scheduler.metrics.exposition()


def test_a_bad_node_beyond_the_limit_gets_one_event_that_names_the_limit():
    world = rejecting(2)
    world.start("other", **ONE)

    world.end("other-0", reason=REJECTED)
    for _ in range(3):
        world.after(200)

    assert [each.message for each in world.events("NodeTriedLast")] == [
        "node n-1 is tried last: the kubelet rejects pods; "
        "predicate.SetAsidePercentage allows no more nodes to be set aside"
    ]


@pytest.mark.slow
def test_the_back_off_doubles_and_a_job_spends_only_two_attempts_on_the_node():
    world = rejecting(1)
    world.retry("train", "second", **ONE)
    world.after(300)
    world.end("second", reason=REJECTED)
    world.start("other", **ONE)
    assert world.simulate(when, key="default/other")["seconds"] == 600
    world.retry("train", "third", **ONE)

    world.after(600)
    assert (world.nodes_of("other"), world.nodes_of("train")) == ({"n-0"}, set())
    world.run("other-0")
    assert "rejected the pods of this job twice" in world.why("train")
    world.after(HOUR)
    assert world.nodes_of("train") == {"n-0"}


@pytest.mark.slow
def test_each_trial_of_a_broken_node_costs_a_backlog_one_job_and_a_repaired_node_fills_up():
    world = rejecting(1, actions=EVICTING)
    for number in range(40):
        world.gang(f"job-{number}", **ONE)
    tasks, rejected = world.cache.cluster_state.nodes_by_name["n-0"].tasks, []
    for minute in range(5, 40, 5):
        world.after(300)
        for task in list(tasks.values()):
            rejected.append(minute)
            world.end(task.name, reason=REJECTED)
    assert rejected == [5, 15, 35]

    world.after(2400)
    for _ in range(8):
        for task in list(tasks.values()):
            world.run(task.name)
        world.after(1)
    assert len(tasks) == 8


def test_the_job_that_tries_a_node_is_not_evicted_for_one_that_fits_beside_it():
    world = rejecting(1, actions=EVICTING)
    world.priority_class("high", 100)
    world.after(300)
    assert world.start("low", **ONE)

    assert not world.start("urgent", priority_class="high", **ONE)
    assert "take one job at a time" in world.why("urgent")
    world.run("low-0")
    world.after(1)
    assert (world.nodes_of("urgent"), world.evicted()) == ({"n-0"}, [])


def test_with_forgets_failures_a_retry_returns_to_the_node_that_rejected_it():
    world = Cluster(2)
    world.scheduler.configure(configuration_of(f"{SHIPPED}compatibility: {{forgetsFailures: true}}"))
    world.start("train", **ONE)
    world.end("train-0", reason=REJECTED)

    assert world.retry("train", "second", **ONE) == {"n-0"}


def test_a_cordon_clears_the_back_off():
    world = rejecting(1)
    assert not world.start("waits", **ONE)
    node = world.get("Node", "n-0")

    world.upsert([node | {"spec": {"unschedulable": True}}, node])
    world.after(1)

    assert world.nodes_of("waits") == {"n-0"}


def test_a_deleted_node_is_no_longer_counted():
    world = rejecting(2)
    assert world.set_aside()
    world.delete(world.get("Node", "n-0"))
    world.after(1)

    assert b"\nvcsched_nodes_set_aside 0.0" in world.scheduler.metrics.exposition()


def test_with_the_limit_0_only_the_rejected_job_keeps_off_the_node():
    world = rejecting(1, predicates={"predicate.SetAsidePercentage": 0})
    assert world.retry("train", "second", **ONE)
    world.end("second", reason=REJECTED)

    assert not world.retry("train", "third", **ONE)
    assert world.start("other", **ONE)


@pytest.mark.parametrize(("kind", "bad", "good"), [("KernelDeadlock", "True", "False"), ("GPUReady", "False", "True")])
def test_a_listed_condition_sets_a_node_aside_while_it_lasts(kind, bad, good):
    world = Cluster(2, predicates=CONDITIONS)
    world.condition("n-0", kind, bad)
    world.condition("n-1", "Unlisted", "True")

    assert not world.start("train", pods=2, **WHOLE)
    assert world.why("train").endswith(f"unavailable to it; node n-0 is set aside: the condition {kind} is {bad}")
    world.condition("n-0", kind, good)
    world.after(1)
    assert world.bound("train") == 2


@pytest.mark.parametrize(("bad", "other_rack"), [("n-0", {"n-1", "n-3"}), ("n-1", {"n-0", "n-2"})])
def test_a_gang_takes_the_rack_without_a_node_that_is_tried_last(bad, other_rack):
    world = Cluster(4, predicates=CONDITIONS | {"predicate.SetAsidePercentage": 0})
    world.condition(bad, "KernelDeadlock", "True")

    assert world.start("gang", pods=2, annotations={keys.TOPOLOGY_REQUIRED: "rack"}, **WHOLE) == other_rack


@pytest.mark.slow
def test_only_a_tenth_of_the_gpu_nodes_is_set_aside_however_many_others_there_are():
    world = Cluster(20, predicates=CONDITIONS)
    world.nodes(80, prefix="cpu")
    for number in range(19):
        world.condition(f"n-{number}", "KernelDeadlock", "True")

    assert len(world.set_aside()) == 2
    assert world.start("first", **WHOLE) == {"n-19"}
    assert len(world.start("train", pods=17, **WHOLE)) == 17


def test_nobody_is_evicted_and_nothing_reserved_on_a_node_that_is_set_aside():
    world = Cluster(2, EVICTING, predicates=CONDITIONS)
    world.priority_class("high", 100)
    world.running("low", on=["n-0", "n-1"], **WHOLE)
    world.condition("n-0", "KernelDeadlock", "True")

    world.start("urgent", pods=2, priority_class="high", min_resources=None, **WHOLE)
    world.after(HOUR)
    assert (world.evicted(), world.job("urgent").reserved) == ([], None)
    world.condition("n-0", "KernelDeadlock", "False")
    world.after(60)
    assert len(world.evicted()) == 2


@pytest.mark.parametrize("fields", [["allocatable"], ["allocatable", "capacity"]])
def test_a_job_on_a_node_that_has_lost_a_gpu_is_told_once(fields):
    world = Cluster(1)
    world.running("train", on="n-0", **WHOLE)
    world.running("without-gpu", on="n-0", cpu=1)
    world.session()
    node = world.get("Node", "n-0")
    for field in fields:
        node["status"][field][GPU] = "7"

    for _ in range(2):
        world.upsert([node])
        world.session()

    (event,) = world.events("DeviceLost")
    assert event.message.startswith(f"node n-0 has lost 1 of its 8 {GPU}, which pod train-0 may be using")
    assert world.ask(podgroup, key="default/train")["warnings"] == [event.message]
    assert "has lost 1 of its 8" in world.explained("n-0")


def test_a_job_is_told_that_the_device_of_its_claim_is_gone():
    world = Cluster(1)
    world.device_class()
    published = world.devices("n-0", 2)
    driver, pool = published["spec"]["driver"], published["spec"]["pool"]["name"]
    result = {"request": "gpu", "driver": driver, "pool": pool, "device": "gpu-1"}
    world.resource_claim("own")["status"] = {"allocation": {"devices": {"results": [result]}}}
    world.running("train", on="n-0", cpu=1, devices=["own"])
    world.session(2)
    assert not world.events("DeviceLost")

    del published["spec"]["devices"][1]
    world.upsert([published])
    world.session(2)

    (event,) = world.events("DeviceLost")
    assert f"has lost the device {driver}/gpu-1" in event.message
