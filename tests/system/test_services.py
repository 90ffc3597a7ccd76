"""Services and notebooks beside batch jobs: what they evict, what they lose, and where they run."""

from functools import partial

import pytest
import yaml

from tests.support.node_health.worlds import SHIPPED
from tests.support.workloads.operators import QUEUE, everything, made, pod, samples, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.when import when
from vcsched.kube import keys
from vcsched.kube.link import Autoscalers, Bind
from vcsched.simulator.storage.registry import stamp_of

GPU = keys.NVIDIA_GPU
HIGH = {"priorityClassName": "high", "priority": 100}
HUB = {keys.COMPONENT: "singleuser-server"}
PREEMPTING = pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
RECLAIMING = pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])


def cluster(nodes, action="", *, gpus=8, keeps_minimum=False, **arguments):
    """The shipped configuration, with whole gangs as victims. `arguments` are those of `fragmentation`."""
    conf = yaml.safe_load(SHIPPED)
    conf["actions"] = ", ".join(filter(None, ["enqueue", "allocate", action, "backfill"]))
    plugins = {each["name"]: each for tier in conf["tiers"] for each in tier["plugins"]}
    plugins["gang"] |= {"enablePreemptable": keeps_minimum, "enableReclaimable": False}
    plugins["fragmentation"]["arguments"] = {f"fragmentation.{name}": value for name, value in arguments.items()}
    world = WorkloadWorld(yaml.safe_dump(conf))
    world.nodes(nodes, cpu=8, resources={GPU: gpus})
    world.priority_class("high", 100)
    return world


def pods(name, count, kind="", *, first=0, queue="", labels=None, gpus=1, **spec):
    """Pods of one CPU and some GPUs. With a `kind` they have one owner, and otherwise each is a job."""
    given = template(**spec) | {"metadata": {"annotations": {QUEUE: queue} if queue else {}}}
    given["spec"]["containers"][0]["resources"]["limits"] = {GPU: str(gpus)}
    owner = made("apps/v1", kind, name, {}, uid=f"uid-{name}") if kind else None
    return [
        pod(f"{name}-{index}", given, owner, {"app": name} | (labels or {})) for index in range(first, first + count)
    ]


def replace_victims(world):
    """Let the victims go, and their preemptors start."""
    for key in world.evicted():
        if (name := key.partition("/")[2]) in world.made:
            world.delete(world.made[name])
    world.now += 60
    world.create()


def nodes_of(world, prefix):
    return [obj["spec"].get("nodeName") for name, obj in world.made.items() if name.startswith(prefix)]


def victims(world):
    return sorted(key.partition("/")[2] for key in world.evicted())


@PREEMPTING
@pytest.mark.parametrize("kind", ["ReplicaSet", "StatefulSet"])
@pytest.mark.parametrize("first_phase", ["Running", "Succeeded", "Failed"])
def test_each_replica_preempts(action, kind, first_phase):
    world = cluster(1, action)
    world.create(*(first := pods("chat", 1, kind, **HIGH)))
    first[0]["status"]["phase"] = first_phase
    world.create(*first, *pods("batch", 8 - (first_phase == "Running")))

    world.create(*pods("chat", 3, kind, first=1, **HIGH))
    replace_victims(world)

    assert (len(victims(world)), nodes_of(world, "chat")) == (3, ["n-0"] * 4)


@PREEMPTING
@pytest.mark.parametrize("spec", [{}, HIGH | {"preemptionPolicy": "Never"}])
def test_a_replica_that_may_not_preempt_waits(action, spec):
    world = cluster(1, action)
    world.create(*pods("chat", 1, "ReplicaSet", **spec), *pods("batch", 7))

    world.create(*pods("chat", 3, "ReplicaSet", first=1, **spec))

    assert victims(world) == []


@PREEMPTING
def test_the_further_pods_of_a_batch_job_still_preempt_nothing(action):
    world = cluster(1, action)
    array = pods("array", 4, "StatefulSet", **HIGH)
    for each in array:
        each["metadata"]["annotations"][keys.WORK_KIND] = "batch"
    world.create(array[0], *pods("batch", 7))

    world.create(*array[1:])

    assert victims(world) == []


def ray_service(workers, least, **spec):
    group = {"groupName": "a", "replicas": workers, "minReplicas": least, "template": template(**spec)}
    ray = {"headGroupSpec": {"template": template(**spec)}, "workerGroupSpecs": [group]}
    return made("ray.io/v1", "RayService", "serve", {"rayClusterConfig": ray})


def leader_worker_set(replicas, **spec):
    group = {"size": 2, "workerTemplate": template(**spec)}
    return made(
        "leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "serve", {"replicas": replicas, "leaderWorkerTemplate": group}
    )


@PREEMPTING
@pytest.mark.parametrize("service", [ray_service(3, 1, **HIGH), leader_worker_set(2, **HIGH)], ids=["ray", "lws"])
def test_all_replicas_of_an_operator_preempt(action, service):
    world = cluster(1, action)
    world.create(*pods("batch", 8))

    world.create(*everything(service))
    for _ in range(2):
        replace_victims(world)

    assert (len(victims(world)), nodes_of(world, "serve")) == (4, ["n-0"] * 4)


def with_minimum_scale(kind):
    """Return a service that starts with three pods."""
    if kind == "RayService":
        return ray_service(2, 2)
    revision = samples()["Revision"][0]
    del revision["metadata"]["annotations"][QUEUE]
    return revision


@PREEMPTING
@pytest.mark.parametrize("kind", ["Revision", "RayService"])
@pytest.mark.parametrize("restarts", [False, True])
def test_a_service_with_a_minimum_scale_loses_only_the_replicas_that_are_needed(action, kind, restarts):
    world = cluster(1, action)
    assert world.create(*everything(with_minimum_scale(kind)), *pods("other", 5, **HIGH)) == 8
    if restarts:
        world.restart()

    world.create(*pods("urgent", 1, **HIGH))

    assert ["head" in name for name in victims(world)] == [False]


@pytest.mark.parametrize("kind", ["Revision", "RayService"])
def test_it_still_starts_whole_and_the_vote_of_gang_still_keeps_its_minimum_scale(kind):
    world = cluster(1, "preempt", keeps_minimum=True)
    world.create(*(others := pods("other", 6, **HIGH)))
    assert world.create(*everything(with_minimum_scale(kind))) == 6
    world.delete(others[0])
    assert world.create() == 8

    world.create(*pods("urgent", 1, **HIGH))

    assert victims(world) == []


def two_teams(action, nodes=2):
    world = cluster(nodes, action, gpus=1)
    world.queue("vision")
    world.queue("speech")
    return world


@pytest.mark.parametrize("action", ["preempt", "gangpreempt", "reclaim", "gangreclaim"])
def test_work_that_restarts_goes_before_many_younger_notebooks(action):
    world = two_teams(action, 40)
    world.create(*pods("sweep", 1, queue="vision"))
    world.now += 3600
    world.create(*pods("jupyter", 39, queue="vision", labels=HUB))

    world.create(*pods("urgent", 1, queue="vision" if "preempt" in action else "speech", **HIGH))

    assert victims(world) == ["sweep-0"]


@RECLAIMING
@pytest.mark.parametrize("restarts", [False, True])
def test_a_notebook_within_the_own_share_outlasts_a_job_of_higher_priority(action, restarts):
    world = two_teams(action)
    world.create(*pods("sweep", 1, queue="vision", **HIGH), *pods("jupyter", 1, queue="vision", labels=HUB))
    if restarts:
        world.restart()

    world.create(*pods("owner", 1, queue="speech"))

    assert victims(world) == ["sweep-0"]


@RECLAIMING
def test_notebooks_beyond_the_own_share_start_and_are_reclaimed_newest_first(action):
    world = two_teams(action, 4)
    for index in range(4):
        world.now += 600
        (notebook,) = pods("jupyter", 1, first=index, queue="vision", labels=HUB)
        notebook["metadata"]["creationTimestamp"] = stamp_of(world.now)
        assert world.create(notebook) == index + 1

    world.create(*pods("owner", 4, queue="speech"))
    replace_victims(world)

    assert victims(world) == ["jupyter-2", "jupyter-3"]


@PREEMPTING
def test_a_job_of_higher_priority_in_its_own_queue_still_preempts_a_notebook(action):
    world = cluster(1, f"reclaim, {action}", gpus=1)
    world.create(*pods("jupyter", 1, labels=HUB))

    world.create(*pods("urgent", 1, **HIGH))

    assert victims(world) == ["jupyter-0"]


@PREEMPTING
@pytest.mark.parametrize(("kind", "priority", "evicted"), [("ReplicaSet", -10, 1), ("ReplicaSet", 1, 0), ("", -10, 0)])
def test_with_an_autoscaler_only_a_spare_pod_is_preempted_at_once(action, kind, priority, evicted):
    world = cluster(2, action, gpus=1)
    world.cache.link.put(Autoscalers(names=(keys.CLUSTER_AUTOSCALER,)))
    world.priority_class("low", priority)
    world.priority_class("spare", -10)
    world.create(*pods("low", 1, kind, priorityClassName="low", priority=priority))
    world.create(*pods("batch", 1, priorityClassName="spare", priority=-10))
    world.create(*pods("elsewhere", 1, "ReplicaSet", priority=-10, nodeSelector={"pool": "other"}))

    world.create(*pods("jupyter", 2, labels=HUB, **HIGH))

    assert victims(world) == ["low-0"] * evicted


def test_replicas_and_notebooks_join_each_other_instead_of_a_fuller_node():
    world = cluster(3)
    world.create(*pods("batch", 1, gpus=6, nodeSelector={keys.HOSTNAME: "n-0"}))
    world.create(*pods("jupyter", 1, labels=HUB, nodeSelector={keys.HOSTNAME: "n-2"}))

    world.create(*pods("chat", 4, "ReplicaSet"))

    assert nodes_of(world, "chat") == ["n-2"] * 4


SAME = {"labelSelector": {"matchLabels": {"app": "chat"}}, "topologyKey": keys.HOSTNAME}
APART = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "podAffinityTerm": SAME}]}


@pytest.mark.parametrize(
    "spec",
    [
        {"topologySpreadConstraints": [SAME | {"maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}]},
        {"topologySpreadConstraints": [SAME | {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]},
        {"affinity": {"podAntiAffinity": APART}},
    ],
)
def test_a_stated_spread_counts_for_more_than_packing(spec):
    world = cluster(4)
    world.create(*(earlier := pods("whole", 1, gpus=8)))
    world.delete(earlier[0])

    world.create(*pods("chat", 4, "ReplicaSet", **spec))

    assert len(set(nodes_of(world, "chat"))) == 4
    assert costs(world) == {}


def costs(world):
    found = {(bind.node, (bind.annotations or {}).get(keys.DELETION_COST)) for bind in world.of_type(Bind)}
    return {node: int(cost) for node, cost in found if cost is not None}


@pytest.mark.parametrize(
    ("is_on", "kind", "stated", "expected"),
    [
        (True, "ReplicaSet", False, ["n-1", "n-0"]),
        (True, "ReplicaSet", True, []),
        (True, "StatefulSet", False, []),
        (False, "ReplicaSet", False, []),
    ],
)
def test_a_scale_down_is_told_to_empty_the_last_node_first(is_on, kind, stated, expected):
    world = cluster(3, orderScaleDown=is_on)
    replicas = pods("chat", 10, kind)
    for each in replicas * stated:
        each["metadata"]["annotations"][keys.DELETION_COST] = "5"

    world.create(*replicas)

    assert sorted(costs(world), key=costs(world).get) == expected
    assert len(set(costs(world).values())) == len(expected)


def test_the_order_of_a_scale_down_holds_when_older_nodes_are_removed():
    world = cluster(0)
    for name, gpus in ("old-0", 0), ("old-1", 0), ("old-2", 0), ("first", 8), ("second", 8):
        world.now += 600
        world.node(name, cpu=8, resources={GPU: gpus})
    world.create(*pods("chat", 8, "ReplicaSet", nodeSelector={"kubernetes.io/hostname": "first"}))
    for index in range(3):
        world.remove("Node", f"old-{index}")

    world.create(*pods("chat", 1, "ReplicaSet", first=8))

    assert -(2**31) < costs(world)["second"] < costs(world)["first"] < 2**31


@pytest.mark.slow
@pytest.mark.parametrize(("replicas", "waiting"), [(8, 0), (11, 3)])
def test_when_says_that_replicas_of_a_running_service_wait(replicas, waiting):
    world = cluster(1)
    world.create(*pods("chat", replicas, "ReplicaSet"))
    (key,) = world.cache.cluster_state.jobs

    answer = Branch(partial(when, world.cache, world.scheduler, {"key": key})).answer(300.0)

    assert answer["started"]
    assert f" {waiting} of its pods" in answer["why"]["sentence"] if waiting else answer["why"] is None


def staged_replicas(replicas, startup_policy):
    """Return a LeaderWorkerSet whose pods have one GPU each, and its pods."""
    served = leader_worker_set(replicas, **HIGH)
    served["spec"]["startupPolicy"] = startup_policy
    served["spec"]["leaderWorkerTemplate"]["workerTemplate"]["spec"]["containers"][0]["resources"]["limits"] = {
        GPU: "1"
    }
    return served, everything(served)[1:]


def test_the_later_workers_of_a_replica_are_packed_with_their_leader():
    world = cluster(4, gpus=2)
    served, (*leaders, _, _) = staged_replicas(2, "LeaderReady")

    world.create(served, *leaders)

    for leader in leaders:
        tasks = world.gang_of(leader["metadata"]["name"]).tasks.values()
        assert [(task.work_kind, task.node_name) for task in tasks] == [("service", leader["spec"]["nodeName"])] * 2


def stateful_set_of(replica, **spec):
    owner = replica["metadata"]["ownerReferences"][0]
    return made("apps/v1", "StatefulSet", owner["name"], spec, uid=owner["uid"])


def terminate(world, replica):
    replica["metadata"] |= {"deletionTimestamp": stamp_of(world.now + 30), "deletionGracePeriodSeconds": 30}
    world.create(replica)


@pytest.mark.parametrize("action", ["", "preempt"])
@pytest.mark.parametrize("startup_policy", ["LeaderCreated", "LeaderReady"])
def test_a_replica_keeps_its_gpus_from_waiting_jobs_during_a_rolling_update(action, startup_policy):
    world = cluster(1, action, gpus=2)
    served, (leader, worker) = staged_replicas(1, startup_policy)
    new_leader, new_worker = everything(served)[1:]
    world.create(served, stateful_set_of(leader, replicas=1), leader, worker)
    world.create(*pods("batch", 2))

    terminate(world, leader)
    world.delete(leader)
    terminate(world, worker)
    world.create(new_leader)
    world.delete(worker)
    world.create()
    world.create(new_worker)

    assert (nodes_of(world, "serve"), nodes_of(world, "batch"), victims(world)) == (["n-0"] * 2, [None] * 2, [])


@pytest.mark.parametrize(
    ("change", "is_held"),
    [
        ({}, True),
        ({"spec": {"replicas": 0}}, False),
        ({"spec": {"replicas": 1, "ordinals": {"start": 1}}}, False),
        ({"metadata": {"deletionTimestamp": "2027-01-15T08:00:00Z"}}, False),
        ({"metadata": {"uid": "another"}}, False),
    ],
)
def test_nothing_is_held_for_a_replica_that_is_scaled_down_or_deleted(change, is_held):
    world = cluster(1, gpus=2)
    served, (leader, worker) = staged_replicas(1, "LeaderCreated")
    leaders = stateful_set_of(leader, replicas=1)
    world.create(served, leaders, leader, worker)
    world.create(*pods("batch", 2), leaders | {part: leaders[part] | fields for part, fields in change.items()})

    terminate(world, leader)
    world.delete(leader)
    terminate(world, worker)

    assert nodes_of(world, "batch").count("n-0") == (not is_held)


@RECLAIMING
@pytest.mark.parametrize(("own", "evicted"), [(1, ["spare-0"]), (2, [])])
def test_the_spare_pod_of_another_queue_is_reclaimed_at_once_but_only_if_it_is_borrowed(action, own, evicted):
    world = two_teams(action, 4)
    world.cache.link.put(Autoscalers(names=(keys.CLUSTER_AUTOSCALER,)))
    world.priority_class("spare", -10)
    world.create(*pods("spare", 1, "ReplicaSet", queue="vision", priorityClassName="spare", priority=-10))
    world.create(*pods("batch", 3 - own, queue="vision"), *pods("own", own, queue="speech"))

    world.create(*pods("jupyter", 1, queue="speech", labels=HUB))

    assert victims(world) == evicted
