"""Holds the free slots that a gang counts on while its other nodes boot. An autoscaler buys only what is missing beside
them, and knows nothing of gangs."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, Final

import numpy as np

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.framework.autoscaling.shortfall import slots_of
from vcsched.framework.plugin import UNSCHEDULABLE, Ask, Nodes, Plugin
from vcsched.framework.reporting.needs import needed_tasks
from vcsched.model.waiting.hold import Hold
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp

REASON: Final = "node(s) held for a gang that waits for more nodes"
_PURPOSE: Final = "which waits for more nodes"


class Arrivals:
    """The holds of one session. A gang ignores those of the gangs after it, so they cannot block each other."""

    def __init__(self, ssn: Session, gangs: list[tuple[Job, ScaleUp]]) -> None:
        self._ssn = ssn
        self._holds: dict[Job, Hold] = {}
        free = np.maximum(ssn.node_table.idle[:, : ssn.node_table.n], 0.0)
        awaiting = {job for job, _ in gangs}
        for hold in ssn.cache.withheld.table().holds:
            if hold.purpose != _PURPOSE and hold.job not in awaiting:
                free[:, list(hold.rows)] = 0.0
        exhausted: set[Hashable] = set()
        for job, state in sorted(gangs, key=lambda each: precedence(*each)):
            kind = None if state.task is None else state.task.form, job.queue, state.domain
            state.fitting = 0
            self._holds[job] = Hold(job, _PURPOSE) if kind in exhausted else self._take(job, state, free)
            if state.fitting < state.pods:
                exhausted.add(kind)

    def _take(self, job: Job, state: ScaleUp, free: FloatArray) -> Hold:
        """Take a gang's slots out of `free`, the newest nodes first."""
        ssn, tasks = self._ssn, needed_tasks(job)
        held: dict[int, FloatArray] = {}
        counts = Counter([task.form for task in tasks])
        main = None if state.task is None else state.task.request
        for task in sorted({task.form: task for task in tasks}.values(), key=lambda task: task.request is not main):
            slots, left = slots_of(ssn, job, task, free), counts[task.form]
            if state.domain:
                slots *= (
                    ssn.cluster_state.label(state.label).select(slice(len(slots))).where({state.domain}.__contains__)
                )
            if ssn.is_one_per_node is not None and ssn.is_one_per_node(task):
                slots = np.minimum(slots, 1.0)
            each = np.array([task.form.request.get(name) for name in ssn.space.names])
            for row in np.flatnonzero(slots)[::-1][:left].tolist():
                if count := min(left, int(slots[row])):
                    held[row] = held.get(row, 0.0 * each) + count * each
                    free[:, row] -= count * each
                    left -= count
            if task.request is main:
                state.fitting += counts[task.form] - left
        amounts = np.array(list(held.values())) if held else None
        return Hold(job, _PURPOSE, ssn.now + state.deadline - ssn.steady, tuple(held), amounts)

    def register(self, plugin: Plugin) -> None:
        if self.holds():
            self._ssn.report_holds(self.holds)
            self._ssn.predicate.add(plugin, vector=self._refuse, reads="job", version=self._version)

    def holds(self) -> list[Hold]:
        """Return the holds of the gangs that have not been placed in this session."""
        return [hold for job, hold in self._holds.items() if hold.rows and not job.is_pipelined()]

    def _version(self, ask: Ask) -> Hashable:
        own = ask.job if ask.job in self._holds else None
        return own, _goes_first(ask), self._ssn.uid, self._ssn.cluster.room_log.position

    def _refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        if _goes_first(ask):
            return
        table = self._ssn.node_table
        held = np.zeros((table.n, self._ssn.space.width))
        for job, hold in self._holds.items():
            if job is ask.job:
                break
            if hold.amounts is not None and not job.is_pipelined():
                held[list(hold.rows)] += hold.amounts
        refused = np.zeros(table.n, dtype=np.bool_)
        for column, amount in ask.request.items:
            if amount > 0:
                refused |= (held[:, column] > 0) & (
                    table.future[column, : table.n] - held[:, column] <= amount - EPSILON
                )
        verdict.fail(refused[nodes.rows], REASON, UNSCHEDULABLE)


def precedence(job: Job, state: ScaleUp) -> tuple[bool, int, float, float, str]:
    """Return the sort key by which jobs get the nodes that arrive."""
    return not job.partially_bound, -job.priority, state.since, job.created, job.key


def _goes_first(ask: Ask) -> bool:
    """Return whether a pod completes a running gang, or takes what was freed for it."""
    return ask.job is not None and (ask.job.partially_bound or bool(nominated_node_name(ask.task)))
