"""Enforces reservations on other pods, with a node filter, a limit on the queue's share, and a score.

The score applies to guests: evictable pods that may run on reserved nodes (see `lending`).
"""

from copy import copy
from math import inf
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import numpy as np

from vcsched.actions.placement.fit import nominated_node
from vcsched.framework.plugin import OneNode
from vcsched.model.queue import ROOT
from vcsched.model.status import PENDING
from vcsched.model.waiting import messages
from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.waiting.notes import Why
from vcsched.model.waiting.words import as_holder
from vcsched.plugins.reservation.exclusion import Domain, refuse_domains, rivals_of, wide_terms
from vcsched.plugins.reservation.kept import PURPOSE, missing_in
from vcsched.plugins.reservation.placements import PlacementChecks, conflict_kinds
from vcsched.plugins.reservation.plan import SOONEST_S
from vcsched.plugins.reservation.rank import FIRM, OWNED, protector_rows
from vcsched.plugins.reservation.table import ANY_OTHER, ReservationQuery, respects
from vcsched.queues.demand import ask_with, total_of
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from collections.abc import Container, Hashable

    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.framework.rule_points import Limit
    from vcsched.framework.session import Session
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.plugins.reservation.kept import ActiveReservation
    from vcsched.plugins.reservation.lending import Guests
    from vcsched.plugins.reservation.planner import Planner
    from vcsched.plugins.reservation.rank import Ranking
    from vcsched.plugins.reservation.table import ReservationTable
    from vcsched.plugins.reservation.upkeep import Upkeep
    from vcsched.queues.limits import Capability
    from vcsched.search.openings import Openings

NAME: Final = "reservation"
LAST_RESORT: Final = -1e9
"""The score of a reserved node for a guest. It outweighs all other scores."""


class Demand(NamedTuple):
    """What a job needs of its queue's share in order to start: `pods` pods, each assumed to have this `request`.

    `reclaims` says whether these pods may evict others.
    """

    queue: Queue
    request: Request
    pods: int
    reclaims: bool


class Standing(NamedTuple):
    """The properties of a pod, apart from its form, that decide how reservations treat the pod.

    - `priority`: the pod must respect reservations of at least this priority.
    - `length_s`: the pod's declared run time.
    - `key`: the key of the pod's job, if that job has a reservation.
    - `demand`: what the pod's job needs of its queue's share.
    - `nominated`: the row of the pod's nominated node, or -1.
    - `has_order`: whether an autoscaler is adding nodes for the pod's job, or is likely to.
    """

    priority: float
    length_s: float | None
    key: str
    may_be_guest: bool
    demand: Demand | None = None
    nominated: int = -1
    has_order: bool = False


class Rules:
    """The filter, queue limit and score through which reservations constrain other pods."""

    _ssn: Session
    _checks: PlacementChecks

    def __init__(
        self, table: ReservationTable, ranking: Ranking, planner: Planner, upkeep: Upkeep, guests: Guests, learns: bool
    ) -> None:
        self._table = table
        self._ranking = ranking
        self._planner = planner
        self._upkeep = upkeep
        self._guests = guests
        self._learns = learns
        self._share_for: dict[str, Job] = {}  # by job key, the gang that `why_not` names in this session
        self._entitlements: dict[Demand, int] = {}  # until a node's pods change or the session ends
        self._entitlements_at = -1  # the position in `room_log`

    def begin(self, ssn: Session) -> None:
        """Start a session."""
        self._ssn, self._checks, self._share_for = ssn, PlacementChecks(ssn), {}
        self._entitlements.clear()

    def standing(self, task: Task) -> Standing:
        """Return the properties of a pod that decide which reservations it must respect.

        A partially bound gang ignores reservations of its own priority. A pod that requests nothing and cannot conflict
        with a reserved gang ignores all reservations.
        """
        job, length_s = task.job, self._ssn.cluster.lengths.declared_s(task)
        if job is None:
            return Standing(-inf, length_s, "", False)
        is_harmless = task.best_effort and not conflict_kinds(task) and not self._table.has_sensitive()
        priority = inf if is_harmless else job.precedence() + 1 if job.partially_bound else job.priority
        demand = None
        if job.queue is not None and self._ranking.is_shared():
            pods = 0 if job.partially_bound else max(1, job.missing_pods())
            demand = Demand(job.queue, task.request.as_pending(), pods, not task.never_preempts)
        node = nominated_node(self._ssn, task)
        key = job.key if job.key in self._table.all else ""
        may_be_guest = not key and self._guests.may_be_guest(task)
        has_order = self._ssn.scale_ups.has_order(job)
        return Standing(priority, length_s, key, may_be_guest, demand, -1 if node is None else node.row, has_order)

    def asker(self, standing: Standing, form: Form) -> ReservationQuery:
        """Return the `ReservationQuery` that finds the reservations which a pod must respect if it starts now.

        `standing` is the result of `Rules.standing` for the pod.
        """
        priority, length_s, key, may_be_guest, demand, nominated, _ = standing
        if length_s is None and self._learns:
            length_s = self._ssn.cluster.lengths.learned_s(form)
        own = self._table.all.get(key)
        end = inf if length_s is None else self._ssn.now + max(length_s, SOONEST_S + 1)  # else it passes every plan
        made = inf if own is None else own.number
        if demand is None or not demand.queue.jobs:
            return ReservationQuery(priority, end, made, may_be_guest, nominated=nominated)
        queue = demand.queue.row if self._table.in_queue(demand.queue) else ANY_OTHER
        entitlement, protectors = self._entitlement(demand, end), protector_rows(demand.queue)
        return ReservationQuery(
            priority, end, made, may_be_guest, queue, entitlement, demand.reclaims, nominated, protectors
        )

    def _entitlement(self, demand: Demand, end: float) -> int:
        """Return how far a job's pods are within their queue's share, as a level from `BORROWED` to `FIRM`.

        `end` is the pods' known end time. If the level can make no difference to any reservation, the result is
        `OWNED`, without a look at the shares.
        """
        if not demand.pods or demand.request.best_effort:
            return FIRM
        if end == inf and not self._table.weighs_entitlements():
            return OWNED
        if self._entitlements_at != (position := self._ssn.cluster.room_log.position):
            self._entitlements_at, self._entitlements = position, {}
        found = self._entitlements.get(demand)
        if found is None:
            wanted = {column: demand.pods * amount for column, amount in total_of([demand.request]).items()}
            found = self._entitlements[demand] = self._ranking.entitlement(demand.queue, wanted)
        return found

    # ------------------------------------------------------------------ nodes

    def examine(self, task: Task) -> None:
        """Before a pod's node search, find out by dry runs on which reserved nodes it would conflict with the gang.

        `filter` needs the answers, but may not make dry runs itself.
        """
        if not self._planner.is_planning and task.status == PENDING and (contested := self._contested(task)):
            with self._planner.planning():
                self._checks.examine(task, contested)

    def _contested(self, task: Task, only: int | None = None) -> list[tuple[ActiveReservation, Node]]:
        """Return the reserved nodes where a pod fits by amounts, but might conflict with the gang, as over a port.

        Each node comes with its reservation. If `only` is given, just the node in that row is checked.
        """
        ssn, table = self._ssn, self._table
        kinds = conflict_kinds(task)
        if not (kinds or table.has_sensitive()):
            return []
        idle, found, request = ssn.node_table.cells.idle, [], task.request.without_types()  # as the filter sees it
        for kept in table.conflicting(kinds):
            rows = kept.rows if only is None else [only] if table.at(only) is kept else []
            nodes = [ssn.cluster.node_at[row] for row in rows if table.leaves(idle, request, row)]
            found += [(kept, node) for node in nodes if node is not None]
        if not found:
            return []
        asker = self.asker(self.standing(task), task.form)
        return [(kept, node) for kept, node in found if respects(asker, kept)]

    def _closed_domains(self, task: Task) -> frozenset[Domain]:
        """Return the topology domains in which a pod would block a reserved gang, as through anti-affinity.

        Guests are not exempt. Such a domain includes nodes that are not reserved, and no guest is evicted from those.
        """
        terms, rivals = wide_terms(self._ssn, task), rivals_of(task)
        if not (terms or rivals or self._table.has_sensitive()):
            return frozenset()
        asker = self.asker(self.standing(task), task.form)._replace(is_guest=False)
        conflicting = self._table.conflicting(conflict_kinds(task) if terms or rivals else frozenset())
        respected = [kept for kept in conflicting if respects(asker, kept)]
        return frozenset([domain for kept in respected for domain in kept.exclusions.closed_to(task, terms, rivals)])

    def filter(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter out the nodes on which the pod would take resources that are reserved for another gang.

        A possible guest may also need a part of its queue's share that is reserved for a gang. It then passes only on
        the nodes that a gang of its queue lends. Elsewhere it would not be evicted, and so would not return the share
        in time.
        """
        if self._planner.is_planning:
            return
        only = nodes.row if isinstance(nodes, OneNode) else None
        if only is None or (
            (kept := self._table.at(only)) is not None and kept.job not in self._ssn.reservations.moved_jobs
        ):
            asker = self.asker(self.standing(ask.task), ask.form)
            self._table.refuse(asker, ask.request, nodes, verdict, ask.form.namespace, self._closed_rows(ask, only))
        if domains := self._closed_domains(ask.task):
            refuse_domains(domains, nodes, verdict)
        if self._guests.are_allowed and ask.queue is not None:
            asker = self.asker(self.standing(ask.task), ask.form)
            if asker.is_guest and not self._share_covers(ask.queue, ask.task, asker._replace(is_guest=False)):
                self._table.refuse_unlent(asker, ask.queue, nodes, verdict)

    def _closed_rows(self, ask: Ask, only: int | None = None) -> list[int]:
        contested = self._contested(ask.task, only)
        return [node.row for kept, node in contested if not self._checks.is_cleared(ask.shape, kept, node)]

    def reserved_against(self, ask: Ask, rows: IntArray) -> BoolArray:
        """Return a mask of the nodes in `rows` that reservations deny to the pod, whatever is evicted there.

        The search for victims can skip these nodes.
        """
        if self._planner.is_planning or not any(entry.plugin == NAME for entry in self._ssn.predicate.filters):
            return np.zeros(len(rows), dtype=np.bool_)
        asker = self.asker(self.standing(ask.task), ask.form)
        refused: BoolArray = self._table.withholds(asker, ask.request, self._ssn.node_table.idle, rows)
        if closed := self._closed_rows(ask):
            refused |= np.isin(rows, closed)
        return refused

    def version(self, ask: Ask) -> Hashable:
        """Return a value that changes whenever the reservation filter's answer for a pod may change."""
        if self._planner.is_planning:
            return None
        self._upkeep.end_started()
        standing = self.standing(ask.task)
        of_share = (ask.queue, self._ssn.uid) if standing.may_be_guest else None
        of_pod = standing, ask.form if self._learns else None, self._closed_domains(ask.task), of_share
        return of_pod, self._table.changes, self._ssn.cluster.room_log.position, self._checks.version

    def nodes_hint(self, ask: Ask, openings: Openings) -> RetryHint:
        """Return a retry hint for a pod that `filter` refused. It counts how many such pods fit beside reservations.

        The job's reason for waiting may name a reservation. So the hint is also met when such a reservation ends.
        """
        standing, form, request, table = self.standing(ask.task), ask.form, ask.request, self._table
        told, first = table.outdated if openings.room() else None, self.asker(standing, form)
        is_lasting = first.queue == ANY_OTHER and first.end == inf and not self._learns
        queue = None if standing.demand is None else standing.demand.queue

        def room() -> float:
            if told is not None and told != table.outdated:
                return inf
            if not (pods := openings.room()):
                return 0.0
            asker = first if is_lasting and table.is_indifferent_to(queue) else self.asker(standing, form)
            return pods - table.withheld(self._ssn, asker, openings, request)

        alike = None if standing.may_be_guest else (first, told)  # a guest's depends on its queue
        return RetryHint(room, 1.0, (NAME, openings, standing, told), alike)

    # ------------------------------------------------------------------ guests

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Give reserved nodes a very low score for a pod that would run there as an evictable guest.

        So the pod takes a reserved node only if no other node fits.
        """
        if isinstance(nodes, OneNode) and self._table.at(nodes.row) is None:
            return 0.0
        asker = self.asker(self.standing(ask.task), ask.form)
        return nodes.maths.where(self._table.lent_to(asker, nodes), LAST_RESORT, 0.0)

    def score_version(self, ask: Ask) -> Hashable:
        """Return a value that changes whenever the result of `score` for a pod may change."""
        return self.asker(self.standing(ask.task), ask.form), self._table.changes

    def mark_guest(self, task: Task) -> dict[str, str] | None:
        """Record whether a pod that is being bound is a guest. Return the annotation that marks a guest, or None."""
        asker = self.asker(self.standing(task), task.form)
        host = self._table.host_of(asker, task.node.row) if task.node is not None else None
        return self._guests.note_bind(task, None if host is None else host.job)

    # ------------------------------------------------------------------ queue share

    def leaves_share(self, queue: Queue, task: Task) -> bool:
        """Return whether the task fits its queue's limits without taking what is reserved there for other gangs."""
        if self._planner.is_planning:
            return True
        self._upkeep.end_started()
        if not self._table.in_queue(queue) and not self._capabilities_to_check(queue, task):
            return True
        standing = self.standing(task)
        return standing.has_order or self._share_covers(queue, task, self.asker(standing, task.form))

    def reserved_in(self, queues: Container[str], task: Task) -> tuple[dict[int, float], str]:
        """Return how much of a queue limit a task must leave unused for jobs with reservations, and for which job.

        `queues` is the limit: a `Capability`, or the names of the queues that it covers. The result is the amounts by
        resource column, and the key of the first such job. Jobs that are asking an autoscaler for nodes do not count.
        """
        if task.job is not None and task.job.scale_up is not None and task.job.scale_up.has_turn:
            return {}, ""  # it was allowed to ask beside the reservations of the time
        before = self._table.before_in(self.asker(self.standing(task), task.form)._replace(is_guest=False), queues)
        before = [kept for kept in before if kept.job.scale_up is None or not kept.job.scale_up.asks]
        return missing_in(self._ssn, queues, before), before[0].job.key if before else ""

    def _capabilities_to_check(self, queue: Queue, task: Task) -> list[Capability]:
        names = (queue.name, ROOT) if not self._ssn.scale_ups.is_on else (ROOT,)  # see `beside_under`
        # These are ids, because mypyc compiles `capability in list` to `capability.__contains__(list)`.
        in_share = [id(each) for each in self._ssn.limits.over(queue.name) if each.queue in names]
        return [each for each in self._ssn.limits.over(task.job or queue.name) if id(each) not in in_share]

    def _share_covers(self, queue: Queue, task: Task, asker: ReservationQuery) -> bool:
        """Return whether the task and the reservations that it must respect fit all limits of its queue together.

        The gang whose reservation is in the way is recorded for `why_not`.
        """
        for capability in self._capabilities_to_check(queue, task):
            if capability.is_narrow:
                if (gang := self._displaced_under(capability, task, asker)) is None:
                    continue
                self._share_for[task.job_key] = gang
                return False
            beside = self._table.beside_under(self._ssn, asker, capability, task.request)
            if beside is not None and _exceeds(capability, beside.request, task.request):
                self._share_for[task.job_key] = beside.gang
                return False
        beside = self._table.beside(self._ssn, asker, queue, task.request)
        if beside is None:
            return True
        self._share_for[task.job_key] = beside.gang
        with self._planner.planning():  # only the other plugins are asked about the enlarged request
            return ask_with(beside.request, self._ssn.allocatable, queue, task)

    def _displaced_under(self, limit: Capability, task: Task, asker: ReservationQuery) -> Job | None:
        """Return a reserved gang that would no longer fit `limit`, such as a user's cap, if the task started; or None.

        A gang loses its reservation as soon as it does not fit such a limit. So even a task that would end before the
        gang's start must wait.
        """
        before = self._table.before_in(asker._replace(end=inf, is_guest=False), limit)
        if not before or task.job is None:
            return None
        for column, amount in (dict(task.request.items) | limit.per_job(task.job)).items():
            reserved = sum([(kept.request | limit.per_job(kept.job)).get(column, 0.0) for kept in before], 0.0)
            if 0 < amount <= limit.unused(column) < amount + reserved:
                return before[0].job
        return None

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the queue limits that the task exceeds together with the amounts that are reserved for other gangs."""
        beside = self._table.beside(self._ssn, self.asker(self.standing(task), task.form), queue, task.request)
        return [] if beside is None else ask_with(beside.request, self._ssn.reclaimable.limits, queue, task)

    def share_hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a retry hint for a task that `leaves_share` refused, or None to retry it after any change.

        The hint is met when the queue's limits cover both the task and the reservations. Similar tasks of one queue
        share a hint, so it is evaluated once for all of them.
        """
        if task.job is None or task.job.partially_bound or not self._ssn.allocatable.all_give_hints:
            return None
        narrow = tuple(self._ssn.limits.narrow(task.job))
        task = copy(task)  # the pod's request can change while the hint lasts
        standing, gang = self.standing(task), self._share_for[task.job_key].key

        def room() -> float:
            """Return infinity if the queue's share now covers the task and the reservations, otherwise 0."""
            if gang not in self._table.all:
                return inf
            return inf if self._share_covers(queue, task, self.asker(standing, task.form)) else 0.0

        size = task.form if self._learns else task.request
        return RetryHint(room, inf, (NAME, gang, queue.row, narrow, standing, size))

    def why_not(self, queue: Queue, task: Task) -> Why:
        """Return why `leaves_share` refused the task.

        The reason names the gang that had the reservation at the time of the refusal, even if the reservation has ended
        since.
        """
        gang = as_holder(self._share_for[task.job_key], task.namespace)
        why = messages.QUEUE_HELD(queue=queue.name, holder=gang, purpose=PURPOSE, until="", size="")
        why.holder = self._share_for[task.job_key].key
        return why


def _exceeds(capability: Capability, increased: Request, own: Request) -> bool:
    """Return whether a pod's `own` request fits a capability, but no longer fits with the reserved amounts added.

    `increased` is the request plus these amounts.
    """
    for (column, amount), (_, alone) in zip(increased.items, own.items, strict=True):
        if amount > alone and capability.most[column] < inf:
            left = capability.unused(column)
            if alone < left + EPSILON <= amount:
                return True
    return False
