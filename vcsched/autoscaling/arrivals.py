"""Holds free resources for a gang on the nodes that are ready, while the gang's other nodes boot.

An autoscaler knows nothing of gangs, and buys nodes only for the pods that do not fit yet. If other jobs took the ready
nodes in the meantime, the gang would again be short of nodes. In this module, a slot is the room for one pod on a node.
"""

from functools import partial
from itertools import islice
from math import inf
from typing import TYPE_CHECKING, Any, Final

import numpy as np

from vcsched.autoscaling.competing_requests import precedence
from vcsched.autoscaling.room import slots_of
from vcsched.cache.sums.withheld import Withheld
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.framework.plugin import UNSCHEDULABLE, Ask, Nodes, Plugin
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.waiting.hold import Hold
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import costliest_resource, needed_tasks
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.autoscaling.scale_ups import ScaleUps
    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Request, Task
    from vcsched.search.openings import Openings

REASON: Final = "node(s) held for a gang that waits for more nodes"
_WAITS: Final = "which waits for more nodes"


class Arrivals:
    """Holds free resources, in one session, for the gangs that wait for more nodes from an autoscaler.

    The gangs are ordered by `precedence`. A gang must respect only the holds of the gangs before it, so that two gangs
    cannot block each other. Other jobs must respect all holds.
    """

    _ssn: Session

    def __init__(self) -> None:
        self._holds: dict[Job, Hold] = {}
        self._before: dict[Job | None, int] = {}  # how many holds a gang must respect
        self._ceded: dict[Job | None, tuple[Job, ...]] = {}  # the gangs that give way to a job

    def open(self, plugin: Plugin, ssn: Session, scale_ups: ScaleUps) -> None:
        """Hold free resources for the gangs that wait for new nodes, and register a filter that keeps other pods off
        them.
        """
        self._ssn, self._holds, self._before, self._ceded = ssn, {}, {}, {}
        if scale_ups.gangs:
            self._divide(ssn, scale_ups)
        if self._holds:
            ssn.report_holds(partial(_unused, self._holds))
            ssn.predicate.add(plugin, vector=self._refuse, reads="job", version=self._version, hint=self._hint)

    def _divide(self, ssn: Session, scale_ups: ScaleUps) -> None:
        gangs, free = dict(scale_ups.gangs), np.maximum(ssn.node_table.idle[:, : ssn.node_table.n], 0.0)
        for hold in ssn.part(Withheld).table().holds:
            if hold.purpose != _WAITS and hold.job not in gangs:
                free[:, list(hold.rows)] = 0.0
        exhausted: set[Hashable] = set()
        for job, state in sorted(gangs.items(), key=lambda each: precedence(*each)):
            kind = None if state.task is None else state.task.form, job.queue, state.domain
            had, state.fitting, self._before[job] = state.fitting, 0, len(self._holds)
            if kind not in exhausted:
                state.fitting = self._take(job, state, free)
            if state.fitting < state.pods:
                exhausted.add(kind)
            elif had < state.pods:
                ssn.reconsider(job)  # it starts now, or learns that these nodes do not suit it
                for preemptor in [] if scale_ups.refuses_mixture(job, state) else scale_ups.give_way(job):
                    self._ceded[preemptor] = *self._ceded.get(preemptor, ()), job
                    self._before.pop(job, None)  # its own hold keeps it from starting
            if state.types and state.fitting < state.pods:
                self._before.pop(job, None)

    def _take(self, job: Job, state: ScaleUp, free: FloatArray) -> int:
        """Hold free resources for the pods that a gang needs, and subtract them from `free` (amounts by resource and
        node).

        Nodes are taken from the last row backwards, which usually means the newest first. Return how many of the gang's
        main pods, those with the same request as `state.task`, have found room.
        """
        ssn, fitting, main = self._ssn, 0, None if state.task is None else state.task.request
        held: dict[int, FloatArray] = {}
        values = ssn.cluster_state.label(state.label).select(slice(ssn.node_table.n))
        in_domain = values.where({state.domain}.__contains__) if state.domain else True
        alike: dict[Hashable, list[Task]] = {}
        for task in needed_tasks(job):
            alike.setdefault(task.form, []).append(task)
        for tasks in sorted(alike.values(), key=lambda tasks: tasks[-1].request is not main):
            task, left = tasks[-1], len(tasks)
            slots = slots_of(ssn, job, task, free)
            if ssn.one_per_node(task):
                slots = np.minimum(slots, 1.0)
            inside = slots * in_domain
            found = min(left, int(inside.sum()))
            rows = np.flatnonzero(inside)[::-1].tolist()
            if state.types:  # it keeps the mixture, in case it gets no single type
                rows += np.flatnonzero(slots - inside)[::-1].tolist()
            each = np.array([task.form.request.get(name) for name in ssn.space.names])
            for row in rows[:left]:
                if count := min(left, int(slots[row])):
                    held[row] = held.get(row, 0.0 * each) + count * each
                    free[:, row] -= count * each
                    left -= count
            if task.request is main:
                fitting += found
            if found < len(tasks) and is_gpu(costliest_resource(task)):  # a CPU pod could take its new nodes
                for row in [node.row for node in ssn.part(Autoscaler).unfinished_nodes()]:
                    if ssn.usable.pools().reach(task.form, ssn.usable.groups_of(job)).allowed[row] and row not in held:
                        held[row], free[:, row] = free[:, row].copy(), 0.0
        if held:
            until = ssn.now + state.deadline - ssn.steady
            self._holds[job] = Hold(job, _WAITS, until, tuple(held), np.array(list(held.values())))
        return fitting

    def _respected(self, ask: Ask) -> int:
        """Return how many of the holds, counted from the first, apply to a pod.

        A pod of a gang that waits for nodes respects the holds of the gangs before it, and other pods respect all
        holds. A pod that is nominated, or whose gang is partially bound, respects none.
        """
        if ask.job is not None and (ask.job.partially_bound or nominated_node_name(ask.task)):
            return 0
        return self._before.get(ask.job, len(self._holds))

    def _version(self, ask: Ask) -> Hashable:
        return self._respected(ask), self._ceded.get(ask.job), self._ssn.uid, self._ssn.cluster.room_log.position

    def _refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        closed = self._closed(ask.request, self._respected(ask), self._ceded.get(ask.job, ()))
        verdict.fail(closed[nodes.rows], REASON, UNSCHEDULABLE)

    def _hint(self, ask: Ask, openings: Openings) -> RetryHint | None:
        if self._respected(ask) < len(self._holds) or ask.job in self._ceded:
            return None
        return RetryHint(partial(self._room, ask.request, openings), 1.0, (REASON, openings))

    def _room(self, request: Request, openings: Openings) -> float:
        """Return an upper bound on how many pods with this request fit, leaving out the nodes that holds
        close to them.
        """
        if (room := openings.room()) in (0.0, inf) or not self._holds:
            return room
        closed = self._closed(request, len(self._holds))
        return float(sum([pods for row, pods in openings.rows.items() if not closed[row]]))

    def _closed(self, request: Request, count: int, ignored: tuple[Job, ...] = ()) -> BoolArray:
        """Return a mask of the nodes that would not fit a pod with this request once the held resources are subtracted.

        Only the first `count` holds are subtracted. The holds of the jobs in `ignored` are skipped.
        """
        table = self._ssn.node_table
        held = np.zeros((table.n, self._ssn.space.width))
        for job, hold in islice(self._holds.items(), count):
            if hold.amounts is not None and job not in ignored and not job.is_pipelined():
                held[list(hold.rows)] += hold.amounts
        refused = np.zeros(table.n, dtype=np.bool_)
        for column, amount in request.items:
            if amount > 0:
                refused |= (held[:, column] > 0) & (
                    table.future[column, : table.n] - held[:, column] <= amount - EPSILON
                )
        return refused


def _unused(holds: dict[Job, Hold]) -> list[Hold]:
    """Return the holds that still apply. A gang's hold ends when the gang is placed in this session."""
    return [hold for job, hold in holds.items() if not job.is_pipelined()]
