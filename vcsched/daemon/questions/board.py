"""What the page shows: all queues, all nodes, and a part of the jobs, in columns, which are small and quick to draw.

Made in a branch, so that no session waits. Amounts are whole devices, CPUs and GiB; a number that names a queue is its
place in the columns.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from vcsched.daemon.questions.names import called
from vcsched.daemon.questions.queue import deserved_of
from vcsched.daemon.questions.waiting import age, obstacle
from vcsched.framework import reasons
from vcsched.kube.keys import GPU_PRODUCT, ZONE
from vcsched.model import readiness
from vcsched.model.amounts import resources
from vcsched.model.queue import ROOT

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.framework.scheduler import Scheduler
    from vcsched.model.job import Job

PAGE = 100
"""Jobs in one answer."""
_UNITS = {resources.MEMORY: 2.0**30}


def overview(cache: SchedulerCache, scheduler: Scheduler, _: Mapping[str, Any]) -> dict[str, Any]:
    """Every queue with its shares, and how many jobs wait for what."""
    cluster_state = cache.cluster_state
    shown = resources_shown(cluster_state)
    queues = sorted(
        (queue for queue in cluster_state.queues.values() if queue.name != ROOT), key=lambda queue: queue.name
    )
    at = {queue.name: number for number, queue in enumerate(queues)}
    waits, why = Counter[str](), Counter[str]()
    for job in waiting_jobs(cluster_state):
        waits[job.queue_name] += 1
        why[_stage(cache, scheduler, job)] += 1
    columns: dict[str, dict[str, list[float]]] = {}
    table = cluster_state.queue_table
    for name in shown:
        column, unit = cluster_state.space.index[name], _UNITS.get(name, 1000.0)
        asked = table.requested[column] - table.alloc[column]
        held = [scheduler.queue_statuses.held(queue) for queue in queues]
        due = [deserved_of(scheduler, queue, name) for queue in queues]
        guaranteed = [resources.amounts(queue.obj.spec.guarantee.resource or {}).get(name, 0.0) for queue in queues]
        limits = [resources.amounts(queue.obj.spec.capability or {}).get(name) for queue in queues]
        columns[name] = {
            "used": [round(sums[column] / unit, 2) if column < len(sums) else 0.0 for sums in held],
            "share": [round(amount / unit, 2) if amount is not None and amount < math.inf else -1 for amount in due],
            "guaranteed": [round(amount / unit, 2) for amount in guaranteed],
            "limit": [round(amount / unit, 2) if amount is not None else -1 for amount in limits],
            "asked": [round(float(asked[queue.row]) / unit, 2) for queue in queues],
        }
    return {
        "resources": shown,
        "total": _totals(cluster_state, shown),
        "waiting": sum(waits.values()),
        "why": [list(pair) for pair in why.most_common()],
        "queues": {
            "name": [queue.name for queue in queues],
            "parent": [at.get(queue.obj.spec.parent, -1) for queue in queues],
            "jobs": [len(queue.jobs) for queue in queues],
            "waits": [waits[queue.name] for queue in queues],
            **columns,
        },
    }


def nodes(cache: SchedulerCache, _: Scheduler, __: Mapping[str, Any]) -> dict[str, Any]:
    """Every node: what it has of the main resource and of CPUs, what is free of them, and whether it takes pods."""
    cluster_state = cache.cluster_state
    shown = resources_shown(cluster_state)
    table, main, cpu = (
        cluster_state.nodes,
        cluster_state.space.index[shown[0]],
        cluster_state.space.index[resources.CPU],
    )
    found = sorted(cluster_state.nodes_by_name.values(), key=lambda node: (node.labels.get(ZONE, ""), node.name))
    rows = [node.row for node in found]
    unit = _UNITS.get(shown[0], 1000.0)
    return {
        "resource": shown[0],
        "name": [node.name for node in found],
        "zone": [node.labels.get(ZONE, "") for node in found],
        "kind": [node.labels.get(GPU_PRODUCT, "") for node in found],
        "has": [round(float(value) / unit, 2) for value in table.alloc[main, rows]],
        "free": [round(float(value) / unit, 2) for value in table.idle[main, rows]],
        "cpus": [round(float(value) / 1000, 1) for value in table.alloc[cpu, rows]],
        "cpusFree": [round(float(value) / 1000, 1) for value in table.idle[cpu, rows]],
        "pods": [len(node.tasks) for node in found],
        "closed": [bool(node.obj.spec.unschedulable) for node in found],
    }


def jobs(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> dict[str, Any]:
    """Jobs that wait, the oldest first, or with `state=runs` that run; of a queue, a stage, with a text in the name."""
    cluster_state = cache.cluster_state
    text, queue, stage = args.get("text", ""), args.get("queue", ""), args.get("why", "")
    runs, after = args.get("state") == "runs", int(args.get("after") or 0)
    found = [
        job
        for job in (cluster_state.attached.values() if runs else waiting_jobs(cluster_state))
        if (not runs or readiness.ready(job.counts))
        and (not queue or job.queue_name == queue)
        and (text in called(job) or text in job.queue_name)
        and job.namespace not in args.get("hidden", ())
    ]
    found.sort(key=lambda job: (job.created, job.key))
    named = [(job, "" if runs else _stage(cache, scheduler, job)) for job in found]
    lines = [(job, name) for job, name in named if not stage or stage == name]
    stages = Counter(name for _, name in named if name)
    main = resources_shown(cluster_state)[0]
    return {
        "resource": main,
        "count": len(lines),
        "stages": [list(pair) for pair in stages.most_common()],
        "jobs": [_line(cache, scheduler, main, *line) for line in lines[after : after + PAGE]],
    }


def _stage(cache: SchedulerCache, scheduler: Scheduler, job: Job) -> str:
    """What holds the job back, as it was last told: to find out again costs a sentence."""
    if job.verdict is not None:
        return job.verdict.obstacle.partition(":")[0]
    found = reasons.why(cache, scheduler.compat, job)
    return found.stage if found is not None else "its turn"


def _line(cache: SchedulerCache, scheduler: Scheduler, main: str, job: Job, stage: str) -> dict[str, Any]:
    pod = next(iter(job.tasks.values()), None)
    why = obstacle(cache, scheduler.compat, job) if stage else None
    return {
        "key": job.key,
        "name": called(job).partition("/")[2],
        "queue": job.queue_name,
        "needs": job.min_available,
        "pods": len(job.tasks),
        "placed": readiness.ready(job.counts),
        "each": pod.request.by_name.get(main, 0.0) / _UNITS.get(main, 1000.0) if pod is not None else 0,
        "age": age(cache, job.created),
        "stage": stage,
        "says": why.sentence if why is not None else "",
    }


def waiting_jobs(cluster_state: ClusterState) -> list[Job]:
    """Gangs that have not started."""
    likely = cluster_state.placeable | cluster_state.best_effort | cluster_state.waiting_admission
    return [job for job in likely.values() if not job.has_started()]


def main_resource(cluster_state: ClusterState) -> tuple[int, float]:
    """The column of what the cluster is bought for, and how much of it is one."""
    name = resources_shown(cluster_state)[0]
    return cluster_state.space.index[name], _UNITS.get(name, 1000.0)


def resources_shown(cluster_state: ClusterState) -> list[str]:
    """The device of which the cluster has most, if it has any, then cpu and memory."""
    total = dict(zip(cluster_state.space.names, cluster_state.total("alloc").tolist(), strict=False))
    devices = {name: amount for name, amount in total.items() if amount and "/" in name}
    main = max(devices, key=devices.__getitem__, default="")
    return [name for name in (main, resources.CPU, resources.MEMORY) if name]


def _totals(cluster_state: ClusterState, shown: list[str]) -> dict[str, float]:
    total = cluster_state.total("alloc")
    return {name: round(float(total[cluster_state.space.index[name]]) / _UNITS.get(name, 1000.0), 1) for name in shown}
