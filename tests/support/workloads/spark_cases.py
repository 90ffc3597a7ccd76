"""Settings that size or place a Spark executor.

`tests/system/operators/test_spark.py` checks each against real Spark.
"""

from typing import NamedTuple

from tests.support.workloads.operators import made
from vcsched.simulator.fragments import Obj


def application(conf: Obj, instances: int = 2, executor: Obj | None = None, **spec: object) -> Obj:
    """Return a SparkApplication; `conf` has the names of properties without `spark.`."""
    conf = {"kubernetes.scheduler.name": "volcano", "executor.instances": str(instances)} | conf
    given = {
        "sparkConf": {f"spark.{name}": value for name, value in conf.items()},
        "driver": {},
        "executor": executor or {},
    }
    return made(
        "sparkoperator.k8s.io/v1beta2",
        "SparkApplication",
        "app",
        {"mainApplicationFile": "local:///a.jar"} | given | spec,
    )


class Case(NamedTuple):
    """An application, and what each of its executors requests."""

    obj: Obj
    memory_mib: int
    cpu: float = 1
    gpus: int = 0


OFF_HEAP = {"memory.offHeap.enabled": "true", "memory.offHeap.size": "4g"}
FOUR_PENDING = {"kubernetes.allocation.maxPendingPods": "4"}
_GPUS = {
    "executor.resource.gpu.amount": "2",
    "executor.resource.gpu.vendor": "nvidia.com",
    "task.resource.gpu.amount": "2",
}
_SELECTORS = {"kubernetes.node.selector.rack": "r0", "kubernetes.executor.node.selector.rack": "r1"}
_PYTHON = {"executor.memory": "2g", "executor.pyspark.memory": "1g"}
_FACTORS = {"executor.memory": "4g", "executor.memoryOverheadFactor": "0.5", "kubernetes.memoryOverheadFactor": "0.7"}
_UNITS = {"memory.offHeap.enabled": "TRUE", "memory.offHeap.size": str(1 << 30), "executor.memoryOverhead": "100"}
_TEMPLATE = {
    "hostNetwork": True,
    "containers": [
        {"name": "logs", "image": "none", "resources": {"limits": {"cpu": "1", "memory": "100Mi"}}},
        {"name": "spark-kubernetes-executor", "resources": {"limits": {"memory": "9Gi", "nvidia.com/gpu": "1"}}},
    ],
}
CASES = {
    "off-heap": Case(application(OFF_HEAP), 5504),
    "gpus": Case(application(_GPUS | _SELECTORS | _FACTORS), 6144, gpus=2),
    "python": Case(
        application(_PYTHON | {"driver.memoryOverheadFactor": "0.9"}, mainApplicationFile="local:///a.py"), 3891
    ),
    "minimum": Case(application(_PYTHON | {"executor.minMemoryOverhead": "1g", "memory.offHeap.size": "4g"}), 3072),
    "units": Case(
        application(_UNITS | {"executor.cores": "4", "kubernetes.executor.request.cores": "1500m"}), 2148, 1.5
    ),
    "template": Case(application({}, executor={"template": {"spec": _TEMPLATE}}), 1508, 2, 1),
}
