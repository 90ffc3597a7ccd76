"""Services of real operators beside batch jobs: what they evict, and what they lose. The cluster has 4 x 2 GPUs.

The batch jobs are bare pods, which nothing recreates. So each missing one is an eviction, however short its life was.
"""

import pytest

from tests.support.e2e.daemon import CONFIGURATION
from tests.system.operators import manifests as m
from vcsched.kube.keys import NVIDIA_GPU

pytestmark = pytest.mark.operators

PREEMPT = CONFIGURATION.replace("allocate, backfill", "allocate, preempt, backfill")
RECLAIM_IN_TREE = (
    CONFIGURATION.replace("allocate, backfill", "allocate, reclaim, backfill")
    .replace("- name: gang", "- name: gang\n    enableReclaimable: false")
    .replace("- name: proportion", "- name: capacity\n    enableHierarchy: true")
)
GPUS, BACKLOG = 8, 3
STARTUP_POLICIES = ["LeaderCreated", "LeaderReady"]


@pytest.fixture(autouse=True)
def serving(user, monkeypatch):
    """Pods take some sessions to stop, so that waiting jobs get a chance at the GPUs of a replica that is replaced."""
    monkeypatch.setattr(user.environment.kubelet, "termination_s", 0.5)
    user.environment.configure(PREEMPT)
    user.apply(m.priority_class("serving"), m.priority_class("urgent") | {"value": 2000})


def template(priority_class="serving", gpus=1, image="old"):
    pod = m.template(1, priorityClassName=priority_class)
    pod["spec"]["containers"][0]["image"] = image
    pod["spec"]["containers"][0]["resources"]["limits"] = {NVIDIA_GPU: str(gpus)}
    return pod


def batch_pod(name, priority_class="", gpus=1):
    return m.manifest("v1", "Pod", name, **template(priority_class, gpus)["spec"])


def leader_worker_set(replicas, startup_policy, image="old", **spec):
    return m.leader_worker_set("llm", 2, template(image=image), replicas=replicas, startupPolicy=startup_policy, **spec)


def ray_service(workers, image="old"):
    return m.ray_service("llm", workers + 1, template(image=image), head=template(gpus=0, image=image))


def fill(user, backlog=BACKLOG):
    """Fill the cluster with batch jobs, and let more of them wait. Return a function that counts the evicted ones."""
    user.apply(*[batch_pod(f"batch-{number}") for number in range(GPUS + backlog)])
    user.wait(lambda: len(user.pods("batch")) == GPUS + backlog)
    user.expect_running("batch", GPUS)
    return lambda: GPUS + backlog - sum("deletionTimestamp" not in pod["metadata"] for pod in user.pods("batch"))


def expect_updated(user, count):
    """Wait until the service has exactly so many pods, all of the new image and running."""
    user.wait(lambda: [pod["spec"]["containers"][0]["image"] for pod in user.pods("llm")] == ["new"] * count)
    user.expect_running("llm", count)


@pytest.mark.parametrize("surge", [0, 1])
@pytest.mark.parametrize("startup_policy", STARTUP_POLICIES)
def test_a_leader_worker_set_evicts_once_for_each_gpu_that_it_adds(user, startup_policy, surge):
    evictions = fill(user)
    strategy = {"type": "RollingUpdate", "rollingUpdateConfiguration": {"maxSurge": surge, "maxUnavailable": 1 - surge}}

    user.apply(service := leader_worker_set(2, startup_policy, rolloutStrategy=strategy))
    user.expect_running("llm", 4)
    assert evictions() == 4

    user.request("PATCH", service, leader_worker_set(3, startup_policy))
    user.expect_running("llm", 6)
    assert evictions() == 6

    user.request("PATCH", service, leader_worker_set(3, startup_policy, "new"))
    expect_updated(user, 6)
    user.expect_running("batch", 2)
    user.stays(lambda: evictions() == 6 + 2 * surge)


def test_a_ray_service_evicts_for_further_workers_and_for_the_second_cluster_of_an_update(user):
    evictions = fill(user)

    user.apply(service := ray_service(2))
    user.expect_running("llm", 3)
    assert evictions() == 2

    user.wait(
        lambda: user.request("GET", service).get("status", {}).get("activeServiceStatus", {}).get("rayClusterName")
    )
    (cluster,) = user.list("ray.io/v1", "RayCluster")
    (workers,) = cluster["spec"]["workerGroupSpecs"]
    user.request("PATCH", cluster, {"spec": {"workerGroupSpecs": [workers | {"replicas": 4}]}})  # as Ray's autoscaler
    user.expect_running("llm", 5)
    assert evictions() == 4

    user.request("PATCH", service, ray_service(3, "new"))
    expect_updated(user, 4)
    user.stays(lambda: evictions() == 7)


def test_each_replica_of_a_stateful_set_preempts_and_its_update_evicts_no_running_job(user):
    evictions = fill(user, backlog=0)

    user.apply(service := m.stateful_set("llm", 3, template()))
    user.expect_running("llm", 3)
    user.request("PATCH", service, m.stateful_set("llm", 3, template(image="new")))

    expect_updated(user, 3)
    user.stays(lambda: evictions() == 3)


def tree_of_queues(user):
    """Create a department with two teams, and return their queues. That of the service deserves 2 of the 8 GPUs."""
    parent, serving, batch = (f"{user.namespace}-{name}" for name in ("department", "serving", "batch"))
    for name, above, gpus in (parent, "root", 8), (serving, parent, 2), (batch, parent, 6):
        user.apply(
            m.queue(name, parent=above, deserved={NVIDIA_GPU: gpus, "cpu": 4 * gpus, "memory": f"{32 * gpus}Gi"})
        )
    return serving, batch


@pytest.mark.parametrize(("action", "gpus"), [("preempt", 2), ("reclaim", 1)])
@pytest.mark.parametrize("kind", [*STARTUP_POLICIES, "RayService"])
def test_a_service_loses_only_the_replicas_that_a_job_needs_and_gets_them_back(user, kind, action, gpus):
    queues = "default", "default"
    if action == "reclaim":
        user.environment.configure(RECLAIM_IN_TREE)
        queues = tree_of_queues(user)
    service, size = (ray_service(GPUS), GPUS + 1) if kind == "RayService" else (leader_worker_set(4, kind), GPUS)
    user.apply(m.with_metadata(service, annotations={m.QUEUE: queues[0]}))
    user.expect_running("llm", size)
    before = {pod["metadata"]["uid"]: pod["metadata"]["labels"] for pod in user.pods("llm")}

    user.apply(m.with_metadata(batch_pod("urgent", "urgent", gpus), annotations={m.QUEUE: queues[1]}))

    user.expect_running("urgent", 1)
    remaining = size - (gpus if kind == "RayService" else 2)
    user.expect_running("llm", remaining)
    user.expect_waiting("llm", remaining)
    left = {pod["metadata"]["uid"] for pod in user.pods("llm") if "deletionTimestamp" not in pod["metadata"]}
    lost = [labels for uid, labels in before.items() if uid not in left]
    if kind == "RayService":
        assert [labels["ray.io/node-type"] for labels in lost] == ["worker"] * gpus
    else:
        first, second = (labels["leaderworkerset.sigs.k8s.io/group-index"] for labels in lost)
        assert first == second
    user.finish("urgent")
    user.expect_running("llm", size)


@pytest.mark.parametrize("startup_policy", STARTUP_POLICIES)
def test_a_restart_of_the_scheduler_while_victims_terminate_costs_no_further_eviction(user, startup_policy):
    evictions = fill(user)
    user.environment.kubelet.run = False
    user.apply(leader_worker_set(2, startup_policy))
    user.wait(lambda: evictions() == 4 and all(pod["status"].get("nominatedNodeName") for pod in user.pods("llm")))

    user.environment.start_scheduler()

    def replicas():
        rows = [row for row in user.jobs() if row["kind"] == "LeaderWorkerSet"]
        return sorted((row["name"], row["placed"], row["pods"], (row["why"] or {}).get("stage")) for row in rows)

    user.wait(lambda: replicas() == [("llm-0", 0, 2, "waits"), ("llm-1", 0, 2, "waits")])
    user.environment.kubelet.resume()
    user.expect_running("llm", 4)
    user.stays(lambda: evictions() == 4)
