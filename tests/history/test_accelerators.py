"""Every accelerator is counted by its resource, also in the pods of other schedulers."""

# ruff: noqa: F811

import csv

import msgspec
import pytest

from tests.history.gpus import GPU, GpuWorld, with_gpus
from tests.support.growth.ended_jobs import site  # noqa: F401
from tests.support.history.databases import SQLITE_ONLY, ask
from tests.support.history.served import HOUR
from tests.support.history.world import HistoryWorld
from tests.support.workloads.operators import made
from tests.system.week.cluster import manifests
from vcsched.cli.usage import _lines
from vcsched.history.answers import OUTSIDE_QUEUES
from vcsched.history.store.query import QueryError
from vcsched.kube import keys

TPU, NPU = "google.com/tpu", "huawei.com/Ascend910"
PRODUCT, REPLICAS = keys.GPU_PRODUCT, f"{GPU}.replicas"


@pytest.fixture
def world(engine, caplog):
    world = HistoryWorld(engine)
    world.began = world.now
    yield world
    assert not [record for record in caplog.get_records("call") if record.exc_info]


def after_an_hour(world, **given):
    world.sync()
    world.now += HOUR
    return world.ask("usage", since=world.began, **given)


@SQLITE_ONLY
@pytest.mark.parametrize(
    ("resource", "labels", "gpus"),
    [
        (GPU, {REPLICAS: "1"}, 1),
        (GPU, {REPLICAS: "0"}, 1),
        (GPU, {REPLICAS: "many"}, 1),
        (GPU, {REPLICAS: "4", PRODUCT: "Tesla-T4-SHARED"}, 1 / 4),
        (f"{GPU}.shared", {REPLICAS: "4"}, 1 / 4),
        (GPU, {keys.GKE_GPU_CLIENTS: "2"}, 1 / 2),
        ("nvidia.com/large", {"nvidia.com/large.replicas": "2"}, 1 / 2),
        ("nvidia.com/mig-2g.10gb", {PRODUCT: "NVIDIA-A100-SXM4-40GB"}, 2 / 7),
        ("nvidia.com/mig-2g.12gb", {PRODUCT: "NVIDIA-A30"}, 2 / 4),
        ("nvidia.com/mig-1g.6gb", {"nvidia.com/mig-1g.6gb.product": "NVIDIA-A30-MIG-1g.6gb"}, 1 / 4),
        ("nvidia.com/mig-1g.5gb.shared", {"nvidia.com/mig-1g.5gb.replicas": "2", REPLICAS: "4"}, 1 / 14),
        (GPU, {PRODUCT: "NVIDIA-H100-80GB-HBM3-MIG-3g.40gb"}, 3 / 7),
        (GPU, {keys.GKE_GPU_PARTITION: "1g.24gb", keys.GKE_ACCELERATOR: "nvidia-rtx-pro-6000"}, 1 / 4),
        *((name, {}, 0) for name in (TPU, NPU, keys.NPU_CORE, "aws.amazon.com/neuroncore", "example.com/new-chip")),
    ],
)
def test_a_resource_counts_in_its_own_units_and_as_the_part_of_a_gpu_that_it_is(world, resource, labels, gpus):
    world.node("n", labels=labels)
    world.pod("p", node="n", requests={resource: 2})

    answer = after_an_hour(world)

    assert (answer.rows[0].gpu_hours, answer.rows[0].resource_hours) == (pytest.approx(2 * gpus), {resource: 2})
    assert answer.resources == [resource] * (gpus != 1)


@SQLITE_ONLY
def test_networks_and_amounts_are_no_accelerators_and_claimed_devices_count_by_their_driver(world):
    others = "rdma/hca", "vpc.amazonaws.com/efa", "nvidia.com/hostdev", f"{NPU}-memory", "kubernetes.io/batch-cpu"
    world.node("n")
    pod = world.pod("p", node="n", requests=dict.fromkeys(others, 1))
    pod["spec"]["resourceClaims"] = [{"name": "all", "resourceClaimName": "all"}]
    drivers = "gpu.nvidia.com", "tpu.google.com", "tpu.google.com", "dra.net", "compute-domain.nvidia.com", "dra.cpu"
    world.set_status(
        made("resource.k8s.io/v1", "ResourceClaim", "all", {}),
        allocation={"devices": {"results": [{"driver": each} for each in drivers]}},
        reservedFor=[{"uid": pod["metadata"]["uid"]}],
    )

    (row,) = after_an_hour(world).rows

    assert (row.gpu_hours, row.resource_hours) == (1, {"gpu.nvidia.com": 1, "tpu.google.com": 2})


def test_the_table_and_the_csv_have_a_column_for_each_resource(world):
    world.node("n")
    world.pod("a", node="n", requests={GPU: 2})
    world.pod("b", node="n", requests={TPU: 4}, namespace="other")
    world.pod("c", node="n", requests={TPU: 1, GPU: 1}, namespace="other")

    answer = after_an_hour(world, by="namespace", csv="true")

    rows = csv.DictReader(answer.csv.splitlines())
    assert [(row[f"hours:{GPU}"], row[f"hours:{TPU}"]) for row in rows] == [("2.0", "0"), ("1.0", "5.0")]
    _, *lines = _lines(msgspec.to_builtins(answer), False)
    assert [line.split()[-2:] for line in lines] == [
        ["GOOGLE.COM/TPU-H", "NVIDIA.COM/GPU-H"], ["0.00", "2.00"], ["5.00", "1.00"], ["5.00", "3.00"]
    ]  # fmt: skip


def outside(world, name, **given):
    pod = world.pod(name, node="n", cpu=1, **given)
    pod["spec"]["schedulerName"] = "default-scheduler"
    return pod


def test_the_gpus_of_another_scheduler_are_billed_outside_queues_and_are_no_job(world):
    world.node("n")
    world.pod("ours", node="n", requests={GPU: 1})
    pod = outside(world, "theirs", requests={GPU: 8}, annotations={keys.QUEUE_NAME: "default"})
    outside(world, "plain")
    after_an_hour(world)
    world.restart_history()
    world.exit(pod)
    world.now += HOUR

    rows = world.ask("usage", since=world.began).rows
    assert [(row.key, row.jobs, row.gpu_hours) for row in rows] == [(OUTSIDE_QUEUES, 0, 8), ("default", 1, 2)]
    assert [row.gpu_hours for row in world.ask("usage", since=world.began, by="namespace").rows] == [10]
    assert world.ask("usage", visible=["other"]).rows == []
    assert [job.name for question in ("jobs", "export") for job in world.ask(question).jobs] == ["ours", "ours"]
    with pytest.raises(QueryError, match="has no job"):
        world.ask("job", namespace="default", name="theirs")


@SQLITE_ONLY
@pytest.mark.slow
def test_an_idle_pod_of_another_scheduler_is_neither_measured_nor_ended(engine, monkeypatch):
    world = GpuWorld(engine, monkeypatch)
    world.rule(warn="10m", end="20m")
    outside(world, "theirs", requests={GPU: 1}, annotations={keys.QUEUE_NAME: "team"})
    world.sync()

    world.minutes(120)

    (row,) = world.ask("usage", since=world.now - 2 * HOUR).rows
    assert (row.gpu_hours, row.measured_gpu_hours, world.events, world.stopped()) == (2, msgspec.UNSET, [], [])


@pytest.mark.slow
def test_the_watch_passes_on_another_schedulers_pod_once_it_is_bound(site):
    pod = manifests.api_object("v1", "Pod", {"name": "p", "namespace": "default"}, spec=with_gpus(4)["spec"])
    pod["spec"] |= {"schedulerName": "default-scheduler", "nodeName": "n0"}
    site.api.set_status(site.api.create(pod), phase="Running")
    site.run(1, HOUR)

    (row,) = ask(site.engine, "usage", now=site.clock.now).rows
    assert (row.key, row.gpu_hours) == (OUTSIDE_QUEUES, pytest.approx(4, abs=0.01))
