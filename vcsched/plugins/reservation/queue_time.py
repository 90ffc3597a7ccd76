"""Finds out by dry runs whether, and when, a queue's limits will allow a gang as running pods end."""

from contextlib import closing
from operator import itemgetter
from typing import TYPE_CHECKING

from vcsched.actions.placement.dry_run import DryRun
from vcsched.model.lengths import never_ends
from vcsched.model.status import ALLOCATED, BINDING, BOUND, PIPELINED, RUNNING
from vcsched.model.task import Request
from vcsched.queues.demand import ask_with, request_of, total_with_pods

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.autoscaling.node_pools import Ceiling
    from vcsched.framework.rule_points import Limit
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.outlook import Outlook
    from vcsched.plugins.reservation.plan import Plan

_CHARGED = frozenset({ALLOCATED, BINDING, BOUND, PIPELINED, RUNNING})  # also where the pod's node has been deleted


def queue_would_allow(ssn: Session, queue: Queue, tasks: Sequence[Task]) -> bool:
    """Return whether the queue's limits would allow a gang's pending `tasks` once the pods of other jobs have ended.

    Pods that never end, such as those of services, still count against the limits.
    """
    total = total_with_pods(tasks)
    probe, request = tasks[0], request_of(total)
    if not ssn.limits.could_ever_hold(probe.job or queue.name, total):
        return _allows(ssn, queue, probe, request)  # draining cannot help, but a switch may turn the limit off
    with closing(DryRun(ssn)) as trial:
        drained: set[Queue] = set()
        sources = [queue]
        while sources:
            for source in sources:
                drained.add(source)
                for job in source.jobs.values():
                    if job is probe.job or job.is_all_pending():
                        continue
                    if _allows(ssn, queue, probe, request):
                        return True
                    for task in job.tasks.values():
                        if task.status in _CHARGED and not never_ends(task):
                            trial.remove(task)
            sources = [other for other in _limiting_queues(ssn, queue, probe, request) if other not in drained]
        return _allows(ssn, queue, probe, request)


def with_queue_time(
    ssn: Session, queue: Queue, probe: Task, wanted: dict[int, float], plan: Plan, outlook: Outlook
) -> Plan | None:
    """Return `plan`, with its start delayed until enough pods have ended for the queue's limits to allow `wanted`.

    Return None if the limits never allow `wanted`. The returned plan also lists the pods that count against these
    limits and end before the start. `probe` is any pending task of the gang, with which the plugins are asked.
    """
    request = request_of(wanted)
    # Once as much again is left for other jobs, the reservation hardly limits them, and no further pod is read.
    is_capped = bool(ssn.limits.over(probe.job or queue.name))
    ample = request_of({column: 2 * amount for column, amount in wanted.items()}) if is_capped else request
    on_nodes = [task for task in plan.awaited() if is_charged(ssn, task)]
    with closing(DryRun(ssn)) as trial:
        for task in on_nodes:
            trial.remove(task)
        if _allows(ssn, queue, probe, ample):
            return plan
        sources = dict.fromkeys([queue, *_limiting_queues(ssn, queue, probe, request)])
        trial.rollback(0)
        ends = _ends_in(ssn, list(sources), outlook)
        for task in on_nodes:
            trial.remove(task)
        at, awaited, ending = plan.at, [], []
        for end, task in ends:
            if task.hidden:
                continue
            if not _allows(ssn, queue, probe, request):
                if not _counts_against(ssn, queue, probe, request, task):
                    continue
                at = max(at, end)
                awaited.append(task)
            elif end >= at or _allows(ssn, queue, probe, ample):
                break
            ending.append(task)
            trial.remove(task)
        if not _allows(ssn, queue, probe, request):
            return None
    return plan._replace(at=at, awaited_in_queue=tuple(awaited), ending_in_queue=(*on_nodes, *ending))


def capability_ends(ssn: Session, job: Job, wanted: dict[int, float], outlook: Outlook) -> dict[Task, float] | None:
    """Return the pods that must end before a job's queue capabilities allow `wanted`, each with its end time.

    Return None if the capabilities never allow `wanted`. This is for a job that an autoscaler will serve. So the
    queue's share is ignored, because the share will grow when the new nodes arrive.
    """
    awaited: dict[Task, float] = {}
    for capability in [each for each in ssn.limits.over(job) if not each.is_narrow]:  # no plan waits for those
        short = {column: n - capability.unused(column) for column, n in wanted.items()}
        queues = [ssn.queues[name] for name in capability.members] if max(short.values()) > 0 else []
        for end, task in _ends_in(ssn, queues, outlook):
            for column, amount in task.request.items if capability.covers(task.job) else ():
                if amount > 0 and short.get(column, 0.0) > 0:
                    awaited[task], short[column] = end, short[column] - amount
        if max(short.values()) > 0:
            return None
    return awaited


def ceiling_ends(ssn: Session, ceilings: list[Ceiling], outlook: Outlook) -> dict[Task, float] | None:
    """Return the pods that must end before a job fits within the limits of an autoscaler's node pools, with end times.

    `ceilings` describes these limits. Return None if they never allow the job. Only the resource that each `Ceiling`
    names is counted.
    """
    awaited: dict[Task, float] = {}
    outlook.refresh()
    for ceiling in ceilings:
        name, rows = ceiling.resource, ceiling.slots.nonzero()[0]
        free = float(ssn.node_table.idle[ssn.space.index[name], rows].sum())
        without_new_node = max(0.0, ceiling.pods - ceiling.likely + float(ceiling.slots.sum()))
        short = without_new_node * ceiling.task.request.get(name) - free
        nodes = [ssn.cluster.node_at[row] for row in rows.tolist()] if short > 0 else []
        ends = [each for node in nodes if node is not None for each in outlook.ends_on(node).in_order]
        for end, task in sorted(ends, key=itemgetter(0)):
            if short > 0 and (amount := task.request.get(name)):
                awaited[task], short = end, short - amount
        if short > 0:
            return None
    return awaited


def is_charged(ssn: Session, task: Task) -> bool:
    """Return whether a pod still exists, and counts against its queue."""
    return task.status in _CHARGED and ssn.cluster.tasks.get(task.uid) is task


def _ends_in(ssn: Session, queues: list[Queue], outlook: Outlook) -> list[tuple[float, Task]]:
    """Return the pods of these queues that will end, with their expected times, earliest first."""
    jobs = [job for queue in queues for job in queue.jobs.values() if not job.is_all_pending()]
    tasks = {task: task.node for job in jobs for task in job.tasks.values() if task.status in _CHARGED}
    ends = [(ssn.now, task) for task, node in tasks.items() if node is None]
    outlook.refresh()
    for node in dict.fromkeys(tasks.values()):
        if node is not None:
            ends += [each for each in outlook.ends_on(node).in_order if each[1] in tasks]
    return sorted(ends, key=itemgetter(0))


def _counts_against(ssn: Session, queue: Queue, probe: Task, request: Request, task: Task) -> bool:
    """Return whether the running pod `task` counts against a queue limit that refuses `request`.

    If so, its end helps the gang of `probe`. The result is also True if no plugin names the refusing limit.
    """
    limits, home = _limits(ssn, queue, probe, request), None if task.job is None else task.job.queue
    return not limits or any(home in limit.queues and limit.counts(task.request) for limit in limits)


def _allows(ssn: Session, queue: Queue, probe: Task, request: Request) -> bool:
    """Return whether the queue could hold the task `probe` if it had this request."""
    return ask_with(request, ssn.allocatable, queue, probe)


def _limiting_queues(ssn: Session, queue: Queue, probe: Task, request: Request) -> list[Queue]:
    """Return the queues whose pods count against a limit that refuses `request` in `queue`.

    For the limit of a parent queue, for example, these are all queues below that parent.
    """
    return list({other: None for limit in _limits(ssn, queue, probe, request) for other in limit.queues})


def _limits(ssn: Session, queue: Queue, probe: Task, request: Request) -> list[Limit]:
    return ask_with(request, ssn.reclaimable.limits, queue, probe)
