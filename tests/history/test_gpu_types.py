"""Usage by GPU type, on SQLite and PostgreSQL."""

import pytest

from tests.support.history.databases import NOW, SQLITE_ONLY, ask
from tests.support.history.served import HOUR, sample
from tests.support.history.world import HistoryWorld
from tests.support.workloads import operators
from vcsched.history.store.database import allow_rollback, migrate
from vcsched.history.store.writes import write
from vcsched.kube.keys import GPU_PRODUCT, NVIDIA_GPU

pytestmark = pytest.mark.slow


def sums(answer):
    return {row.key: (row.jobs, round(row.gpu_hours, 1)) for row in answer.rows}


def last_hour(world, **given):
    return sums(world.ask("usage", since=world.now - HOUR, **given))


def test_hours_keep_their_type_when_the_node_is_gone(engine):
    world = HistoryWorld(engine)
    nodes = [world.node(name.lower(), labels={GPU_PRODUCT: name}) for name in ("H100", "T4")] + [world.node("plain")]
    places = [("h100", 4), ("h100", 2), ("t4", 1), ("plain", 3), ("t4", 0)]
    pods = [world.pod(f"p{gpus}", node=node, cpu=1, requests={NVIDIA_GPU: gpus}) for node, gpus in places]
    world.sync()
    world.now += HOUR
    world.restart_history()
    for pod in pods:
        world.exit(pod)
    world.delete(*nodes)

    assert last_hour(world, by="gpu-type") == {"H100": (2, 6), "T4": (1, 1), "unknown": (1, 3), "": (1, 0)}
    assert last_hour(world, by="namespace", gpuType="h100", step=HOUR) == {"default": (2, 6)}
    assert world.ask("usage", by="gpu-type", visible=["other"]).rows == []


@SQLITE_ONLY
@pytest.mark.parametrize(
    ("label", "other", "found"), [("", "Tesla T4", "Tesla-T4"), ("t4", "Tesla T4", "t4"), ("L4", "L4", "Tesla-T4")]
)
def test_a_device_gives_the_type_unless_a_label_describes_all_of_its_node(engine, label, other, found):
    world, driver = HistoryWorld(engine), "gpu.nvidia.com"
    world.node("n", labels={GPU_PRODUCT: label})
    for pool, product in ("own", "Tesla T4"), ("other", other):
        world.devices("n", driver=driver, pool=pool, attributes={"productName": product})
    replaced = world.devices("n", driver=driver, attributes={"productName": "K80"})
    world.sync()
    world.delete(replaced)
    pod = world.pod("p", node="n")
    pod["spec"]["resourceClaims"] = [{"name": "gpu", "resourceClaimName": "gpu"}]
    world.set_status(
        operators.made("resource.k8s.io/v1", "ResourceClaim", "gpu", {}),
        allocation={"devices": {"results": [{"driver": driver, "pool": "own", "device": "gpu-0"}]}},
        reservedFor=[{"uid": pod["metadata"]["uid"]}],
    )
    world.sync()
    world.now += HOUR

    assert last_hour(world, by="gpu-type") == {found: (1, 1)}


def test_the_runs_of_a_release_without_types_get_those_of_their_nodes(engine):
    batch = sample(NOW)
    batch.objects["Node/node-1"] = {"metadata": {"labels": {GPU_PRODUCT: "H100"}}}
    write(engine, batch)
    allow_rollback(engine)
    with engine.begin() as db:
        db.exec_driver_sql("ALTER TABLE runs DROP COLUMN gpu_type")

    migrate(engine)
    migrate(engine)

    assert sums(ask(engine, "usage", by="gpu-type")) == {"H100": (2, 16), "unknown": (4, 18)}
