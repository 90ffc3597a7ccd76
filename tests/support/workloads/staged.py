"""Workloads whose operators create the pods in stages."""

import pytest

from tests.support.workloads.operators import job_set, operate, samples

IN_ORDER = {"startupPolicyOrder": "InOrder"}
STAGED_KINDS = ["MPIJob", "LeaderWorkerSet", "JobSet", "SparkApplication"]
KINDS = pytest.mark.parametrize("kind", STAGED_KINDS)


def staged(kind, name="a"):
    """Return a workload of three pods of one CPU, its first stage, and its second."""
    obj = job_set("", ("a", 1, 1), ("b", 1, 2), startupPolicy=IN_ORDER) if kind == "JobSet" else samples()[kind][0]
    obj["metadata"] |= {"name": name, "annotations": {}}
    if kind == "MPIJob":
        obj["spec"]["launcherCreationPolicy"] = "WaitForWorkersReady"
    if kind == "LeaderWorkerSet":
        obj["spec"]["startupPolicy"] = "LeaderReady"
    return obj, *operate(obj)


def pods_in(objects):
    return [each for each in objects if each["kind"] == "Pod"]


def placed(objects):
    return sum("nodeName" in each["spec"] for each in pods_in(objects))


def add_cpus(world, cpu, prefix="node"):
    world.nodes(1, cpu=cpu, memory="64Gi", prefix=prefix)


def end(world, objects):
    for each in pods_in(objects):
        each["status"]["phase"] = "Succeeded"
    world.create(*objects)
