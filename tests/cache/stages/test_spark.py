"""A Spark driver starts exactly if its executors will, whatever sizes them and however Spark paces them."""

import pytest
import yaml

from tests.cache.stages.spark_holds import HOLDS, NO_HOLD
from tests.support.workloads.operators import pod, template
from tests.support.workloads.owned_jobs import planned
from tests.support.workloads.spark_cases import CASES, FOUR_PENDING, OFF_HEAP, Case, application
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube import keys

_FIELDS = {
    "memory": "2g",
    "gpu": {"name": keys.NVIDIA_GPU, "quantity": 1},
    "sidecars": template()["spec"]["containers"],
}
OF_OPERATOR = {
    "fields": Case(application({"executor.memory": "9g"}, executor=_FIELDS, memoryOverheadFactor="0.5"), 3072, 2, 1),
    "init": Case(application({}, executor={"initContainers": template(3)["spec"]["containers"]}), 1408, 3),
    "spark 3": Case(application({"executor.minMemoryOverhead": "1g"}, sparkVersion="3.5.1"), 1408),
}


def spark_pod(number=0, memory_mib=1408, cpu=1, gpus=0):
    """The driver, or the executor of this number."""
    role = "executor" if number else "driver"
    labels = {keys.SPARK_APPLICATION: "app", keys.SPARK_ROLE: role} | (
        {keys.SPARK_EXECUTOR_ID: str(number)} if number else {}
    )
    requests = {"cpu": str(cpu), "memory": f"{memory_mib}Mi", keys.NVIDIA_GPU: gpus}
    container = {"name": f"spark-kubernetes-{role}", "resources": {"requests": requests}}
    return pod(f"app-{role}-{number}", template(containers=[container]), labels=labels)


@pytest.mark.parametrize("name", CASES | OF_OPERATOR)
def test_the_driver_waits_until_each_executor_has_a_node_of_its_size(world, name):
    obj, *size = (CASES | OF_OPERATOR)[name]

    def add_node(name, memory_mib, cpu, gpus, rack="r1"):
        world.node(name, cpu=cpu, memory=f"{memory_mib}Mi", resources={keys.NVIDIA_GPU: gpus}, labels={"rack": rack})

    add_node("first", *size)
    for short in [at for at, amount in enumerate(size) if amount]:
        add_node(f"short-{short}", *(amount - (at == short) for at, amount in enumerate(size)))
    if name == "gpus":
        add_node("elsewhere", *size, rack="r0")
    assert world.create(obj, spark_pod(memory_mib=0, cpu=0.1)) == 0

    add_node("second", *size)
    assert world.create() == 1
    assert world.create(spark_pod(1, *size), spark_pod(2, *size)) == 3


@pytest.mark.slow
@HOLDS
def test_no_executor_starts_if_off_heap_memory_leaves_one_out(conf):
    world, obj = WorkloadWorld(conf), application(OFF_HEAP, 3)
    world.nodes(1, cpu=16, memory="16Gi")
    world.session()
    assert planned(world, yaml.safe_dump(obj))[0]["starts"] == (conf == NO_HOLD)
    assert world.create(obj, spark_pod()) == (conf == NO_HOLD)
    if conf == NO_HOLD:
        assert world.create(*(spark_pod(number, 5504) for number in (1, 2, 3))) == 1


@HOLDS
def test_executors_start_and_are_replaced_although_only_four_may_be_pending(conf):
    world = WorkloadWorld(conf)
    world.nodes(1, cpu=16, memory="64Gi")
    world.create(application(FOUR_PENDING, 12), spark_pod())
    executors = [spark_pod(number) for number in range(1, 19)]
    assert [world.create(*executors[at : at + 4]) for at in (0, 4, 8)] == [5, 9, 13]

    for each in executors[:6]:
        world.delete(each)
    assert [world.create(*executors[at : at + 4]) for at in (12, 16)] == [11, 13]
