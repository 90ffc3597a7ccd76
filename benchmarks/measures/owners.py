"""What it costs to derive gangs: 10,000 pods in 500 JobSets, beside the same pods in 500 PodGroups.

The real daemon takes in the cluster from the embedded server and binds every pod. Its CPU time and resident memory
include its I/O process. The pods are the same in both cases; only the JobSet case has Jobs and JobSets to watch.
"""

import re
from functools import partial

from benchmarks import machine
from benchmarks.figures import Figure, amount, ratio
from benchmarks.measures.start import MeasuredDaemon, served, wait
from tests.support.workloads.operators import definition, job_set, made, operate
from vcsched.kube import keys
from vcsched.simulator.fragments import Obj
from vcsched.simulator.world import World

SETS, NODES = 500, 500
PARTS = (("driver", 1, 4), ("workers", 2, 8))
PODS = SETS * sum(jobs * pods for _, jobs, pods in PARTS)
TURNS = 5


def owners() -> list[Figure]:
    """10,000 pods in 500 JobSets of three Jobs each, to the same pods in 500 PodGroups."""
    turns = [(_run(derived=True), _run(derived=False)) for _ in range(TURNS)]
    figures = []
    for at, (name, unit) in enumerate((("CPU time", "s"), ("resident memory", "MB"))):
        figures += [
            amount(f"{name}, JobSets", unit, [ours[at] for ours, _ in turns]),
            amount(f"{name}, PodGroups", unit, [other[at] for _, other in turns]),
            ratio(f"{name}, JobSets to PodGroups", [ours[at] / other[at] for ours, other in turns], at_most=1.25),
        ]
    return figures


def _run(*, derived: bool) -> tuple[float, float]:
    """CPU seconds from the daemon's start until all pods are bound, and its resident MB then."""
    with served(partial(_objects, derived)) as (_, config):
        daemon = MeasuredDaemon(config, "--schedule-period=1s", *([] if derived else ["--gangs-from="]))
        try:
            wait(lambda: daemon.answers("/readyz") and _bound(daemon) >= PODS, daemon, every_s=1.0)
            return machine.cpu_s(daemon.pid), machine.resident_mb(daemon.pid)
        finally:
            daemon.close()


def _bound(daemon: MeasuredDaemon) -> float:
    found = re.search(r'^\w*schedule_attempts_total\{[^}]*result="scheduled"[^}]*\} (\S+)', daemon.page(), re.MULTILINE)
    return float(found[1]) if found else 0.0


def _objects(derived: bool) -> list[Obj]:
    world = World()
    world.nodes(NODES, cpu=32, memory="128Gi")
    objects = [*world.objects(), definition("jobset.x-k8s.io/v1alpha2", "JobSet")]
    for number in range(SETS):
        owner = job_set(f"set-{number}", *PARTS)
        created = next(operate(owner))
        for obj in created:
            if obj["kind"] == "Job":  # its pods have no index, so the server's controller would add others
                obj["spec"]["completionMode"] = "NonIndexed"
            elif not derived:
                meta = obj["metadata"]
                meta["annotations"] = {
                    keys.GROUP_NAME: f"set-{number}",
                    keys.TASK_SPEC: meta["labels"][keys.JOBSET_ROLE],
                }
        roles = {name: jobs * pods for name, jobs, pods in PARTS}
        spec = {"minMember": sum(roles.values()), "minTaskMember": roles}
        objects += [owner if derived else made(keys.SCHEDULING_API, "PodGroup", f"set-{number}", spec), *created]
    return objects
