"""Explains what a job still waits for when its nodes are already reserved, nominated or assigned."""

from math import inf
from typing import TYPE_CHECKING

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.space import PODS
from vcsched.model import readiness
from vcsched.model.status import ALLOCATED, PENDING, PIPELINED
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.notes import Why
from vcsched.model.waiting.words import counted, time_text

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job, Reserved
    from vcsched.model.node import Node


def reserved(reservation: Reserved, now: float, *, is_guessed: bool) -> Why:
    """Return the reason to report for a job that waits for its reserved nodes, with the time they should be free."""
    count = len(reservation.nodes)
    if reservation.at < now:
        return messages.RESERVED_OVERDUE()
    nodes = f"{counted(count, 'node')} {'is' if count == 1 else 'are'}"
    return messages.RESERVED(nodes=nodes, time=time_text(reservation.at, now) + messages.A_GUESS * is_guessed)


def nominated(cache: SchedulerCache, job: Job) -> Why | None:
    """Return a reason if a gang only waits for other pods to terminate; otherwise None.

    That is the case if every pod that the gang still needs is pipelined. Between sessions, a pod counts as pipelined if
    its nominated node has terminating pods.
    """
    nodes: list[Node] = []
    for task in job.tasks.values():
        node = task.node if task.status == PIPELINED else None
        if task.status == PENDING and (name := nominated_node_name(task)):
            node = cache.cluster_state.nodes_by_name.get(name)
            node = node if node is not None and _leaving(cache, node) else None
        if node is not None:
            nodes.append(node)
    if not nodes or len(nodes) < job.min_available - readiness.counted(job.counts):
        return None
    leaving, count = sum([_leaving(cache, node) for node in set(nodes)]), len(nodes) + job.counts[ALLOCATED]
    others = counted(leaving, "pod") if leaving else "other pods"
    return messages.NOMINATED(nominated=count, pods=max(count, job.min_available), leaving=others)


def _leaving(cache: SchedulerCache, node: Node) -> int:
    return int(cache.cluster_state.nodes.cells.releasing[PODS][node.row])


def awaited_by_placed(cache: SchedulerCache, job: Job) -> Why | None:
    """Return what a job that has its nodes still waits for: volumes, devices, cards or later pods. None if nothing."""
    if told := cache.binder.held_binds.told(job.key) or cache.binder.node_locks.told(job.key):
        return Why(codes.VOLUMES, told)
    if warning := cache.placeholders.warning(job):
        return Why(codes.LATER_STAGE, warning)
    count, until = cache.placeholders.awaited(job)
    if not count or until == inf:
        return None
    return messages.AWAITS_OPERATOR(pods=counted(count, "pod"), time=time_text(until, cache.clock()))
