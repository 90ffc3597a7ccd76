"""The limits on what each queue may use. No other module reads the capability column of the queue table.

A capability applies to the jobs of its queue and, in a hierarchy, of the queues below it. It has no effect unless
`proportion` or `capacity` is configured. These two plugins enforce the limits on resources, together with the
guarantees of other queues. The plugin `pod-limit` enforces the other limits, such as the number of pods.

To add a kind of limit, subclass `Capability` and return it from `Limits.over`.
"""

from math import inf
from typing import TYPE_CHECKING, Final, Protocol

import numpy as np

from vcsched.columns.space import PODS
from vcsched.kube import keys
from vcsched.model.queue import ROOT, lineage
from vcsched.model.status import SUCCEEDED
from vcsched.queues.demand import by_column, needs_of
from vcsched.queues.device_quotas import DeviceQuotaRules
from vcsched.queues.reasons import over_limit, title
from vcsched.queues.tree import flat, grow

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Mapping

    from vcsched.columns.space import Space
    from vcsched.columns.table import FloatArray
    from vcsched.conf.configuration import Configuration
    from vcsched.model.amounts.limits import Excess
    from vcsched.model.job import Job
    from vcsched.model.object_faults import ObjectFaults
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.queues.demand import Needs
    from vcsched.queues.table import QueueTable
    from vcsched.queues.tree import Tree
    from vcsched.queues.user_caps import UserCaps

ENFORCING_PLUGINS: Final = ("capacity", "proportion")
_STALE: Final = (-1, -1)


class QueueState(Protocol):
    """The part of the cluster state that limits are read from."""

    queues: dict[str, Queue]
    queue_table: QueueTable
    space: Space
    global_version: int
    user_caps: UserCaps
    object_faults: ObjectFaults


class Capability:
    """One limit that the queue named `queue` sets, such as its `spec.capability` or its cap on one user.

    - `most`: the limit's amounts, by resource column, with GPUs in thousandths.
    - `members`: the table rows of the queues in which the limit applies, by queue name.
    - `is_narrow`: whether the limit covers only some jobs of these queues, as a per-user cap does.

    Fair shares are computed without regard to narrow limits. Instead, a job that would exceed a narrow limit is not
    admitted, gets no reservation, and does not count as demand of its queue.
    """

    def __init__(self, table: QueueTable, queue: str, most: list[float]) -> None:
        self._table, self.queue, self.most = table, queue, most
        self.members: dict[str, int] = {}
        self.is_narrow = False

    def __contains__(self, queue: object) -> bool:
        return queue in self.members

    def covers(self, job: Job | None) -> bool:
        """Return whether the pods of a job count against this limit."""
        return job is not None and job.queue_name in self.members

    def title(self, queue: str) -> str:
        """Return how a message to a job of `queue` names this limit."""
        return title(self.queue, queue)

    def reason(self, queue: str, found: list[Excess], needs: Needs) -> Why:
        """Return the reason to show to a job of `queue` that would exceed this limit in the resources `found`."""
        return over_limit(self.title(queue), found, needs)

    def per_job(self, job: Job) -> dict[int, float]:
        """Return what a job as a whole takes of this limit, besides the requests of its pods, by column.

        For example, a job that starts counts as 1 against a cap on the number of running jobs.
        """
        return {}

    def wanted(self, task: Task, held_pods: float) -> dict[int, float]:
        """Return, by column, how much of this limit must be unused for the plugin `pod-limit` to allow a pod.

        The base class checks only the number of pods. It asks for all the pods that the gang still lacks, beyond the
        `held_pods` pods that are placed already.

        A new kind of limit is enforced only in the columns that it returns here. It should read `task.form.request`,
        because `task.request` may include the reservations of other jobs.
        """
        # Pods without requests are placed last, so the whole gang is checked now rather than pod by pod.
        lacking = 0.0 if task.job is None else task.job.min_available - task.job.counts[SUCCEEDED] - held_pods
        return {PODS: max(dict(task.request.items).get(PODS, 1.0), lacking)} if self.most[PODS] < inf else {}

    def used(self, column: int) -> float:
        """Return how much of a resource the jobs under this limit use, including their pipelined pods."""
        charged = self._table.cells.charged[column]
        return sum([charged[row] for row in self.members.values()], 0.0)

    def admitted(self, column: int) -> float:
        """Return how much of a resource the admitted jobs under this limit still lack of their `minResources`.

        Only narrow limits, such as per-user caps, track this amount. Other limits return 0.
        """
        return 0.0

    def held_below(self, queue: str, priority: int, column: int) -> float:
        """Return how much of a resource is held by the jobs of `queue` whose priority is lower than `priority`.

        Only narrow limits, such as per-user caps, track this amount. Other limits return 0.
        """
        return 0.0

    def is_obsolete(self) -> bool:
        """Return whether `Limits` has dropped this limit, because it covers no job any more."""
        return False

    def unused(self, column: int) -> float:
        """Return how much of a resource is left under this limit. The result is negative if the limit is exceeded."""
        return self.most[column] - self.used(column)


class Limits:
    """Finds the capabilities that apply to each queue or job.

    They are cached until a queue, the set of resources or the configuration changes. A `subject` parameter is a job, or
    a queue's name to mean all of its jobs. Amounts are by resource column.
    """

    def __init__(self, state: QueueState) -> None:
        self._state, self._table = state, state.queue_table
        self.are_enforced, self.is_hierarchical, self._limits_pods = True, False, True
        self._version, self._tree_version = _STALE, _STALE
        self._by_queue: dict[str, list[Capability]] = {}
        self._lowest: FloatArray | None = None
        self._pod_limits: dict[int, float] = {}
        self._tree = flat({})
        self._device_rules: DeviceQuotaRules | None = None

    def configure(self, configuration: Configuration) -> None:
        """Read from a configuration whether capabilities are enforced, form a hierarchy, and limit pods and devices."""
        enforcing = {each.name: each.arguments for each in configuration.entries() if each.name in ENFORCING_PLUGINS}
        self.are_enforced = bool(enforcing)
        self._device_rules = DeviceQuotaRules(enforcing["capacity"]) if "capacity" in enforcing else None
        self.is_hierarchical = configuration.is_hierarchical("capacity")
        self._limits_pods = not configuration.compatibility.ignores_pod_limits
        self._version = self._tree_version = _STALE

    def tree(self) -> Tree:
        """Return the tree along which limits and shares apply. Without a hierarchy, each queue stands alone."""
        if self._tree_version != (version := self._current_version()):
            queues = self._state.queues
            self._tree_version, self._tree = version, grow(queues) if self.is_hierarchical else flat(queues)
        return self._tree

    def lineage(self, queue: Queue) -> list[Queue]:
        """Return `queue`, followed by the ancestors whose limits and shares also apply to it, nearest first."""
        return lineage(queue, self._state.queues) if self.is_hierarchical else [queue]

    def over(self, subject: Job | str) -> list[Capability]:
        """Return the capabilities that apply to a job or queue.

        For a job, the caps on its user come first. Then come the limits of the queue, of its parent, and so on.
        """
        if isinstance(subject, str):
            return self.by_queue().get(subject) or []
        found = self.by_queue().get(subject.queue_name) or []
        return [*self._state.user_caps.over(subject), *found] if self._state.user_caps.columns else found

    def narrow(self, job: Job) -> list[Capability]:
        """Return a job's narrow limits: those that cover only some jobs of its queue, such as per-user caps."""
        return [each for each in self.over(job) if each.is_narrow] if self.narrow_columns() else []

    def narrow_columns(self) -> list[int]:
        """Return the resource columns that any narrow limit, such as a per-user cap, restricts."""
        self.by_queue()
        return self._state.user_caps.columns

    def narrow_needs(self, job: Job) -> dict[int, float]:
        """Return what a job needs of the resources that its narrow limits, such as per-user caps, restrict, by column.

        These are the amounts for the job to start or, if it has started, for one more pod.
        """
        narrow, needs = self.narrow(job), {}
        amounts = by_column(self._state.space, needs_of(job).limited()) if narrow else {}
        for each in narrow:
            needs.update({column: n for column, n in amounts.items() if each.most[column] < inf} | each.per_job(job))
        return needs

    def holds_back(self, job: Job) -> bool:
        """Return whether a job would exceed a narrow (per-user) limit, so that it cannot start even on free nodes."""
        needs = self.narrow_needs(job) if self.narrow_columns() else {}
        return bool(needs) and any(n > each.unused(column) for each in self.narrow(job) for column, n in needs.items())

    def has_limits_beyond_shares(self) -> bool:
        """Return whether any limit on pods or any per-user limit exists, so that the plugin `pod-limit` must run."""
        return bool(self.pod_limits() or self.narrow_columns())

    def by_queue(self) -> dict[str, list[Capability]]:
        """Return the capabilities that apply to each queue, by queue name. Queues without any limit are left out.

        A queue's own capability comes before those of its ancestors. The same dictionary object is returned until a
        limit or a per-user cap changes, so a caller can detect changes with `is`.
        """
        if self._version != (version := self._current_version()):
            self._version, self._lowest = version, None
            found = self._read() if self.are_enforced else {}
            if self._state.user_caps.read() or _contents(found) != _contents(self._by_queue):
                self._by_queue = found
            pods = {path[0].members[name]: min([each.most[PODS] for each in path]) for name, path in found.items()}
            self._pod_limits = {row: most for row, most in sorted(pods.items()) if most < inf}
        return self._by_queue

    def left(self, subject: Job | str, column: int) -> float:
        """Return how much more of a resource a job or queue may use."""
        return least_unused(self.over(subject), column)

    def exceeded(self, subject: Job | str, amounts: Mapping[int, float]) -> list[tuple[Capability, int]]:
        """Return each (capability, column) that would be exceeded if `amounts` were added to the current usage.

        For a job, its `Capability.per_job` amounts are checked too.
        """
        job = None if isinstance(subject, str) else subject
        return [
            (each, column)
            for each in self.over(subject)
            for column, amount in [*amounts.items(), *({} if job is None else each.per_job(job)).items()]
            if amount > 0 and each.most[column] < inf and amount > each.unused(column)
        ]

    def could_ever_hold(self, subject: Job | str, amounts: Mapping[int, float]) -> bool:
        """Return whether `amounts` would fit all limits of a job or queue if nothing else ran."""
        return all(amount <= each.most[column] for each in self.over(subject) for column, amount in amounts.items())

    def lowest(self) -> FloatArray:
        """Return the lowest capability among each queue and its ancestors, by resource and queue row."""
        by_queue = self.by_queue()
        if self._lowest is None:
            self._lowest = np.full(self.stated.shape, inf)
            for name, found in by_queue.items():
                self._lowest[:, found[0].members[name]] = np.min([each.most for each in found], axis=0)
        return self._lowest

    def pod_limits(self) -> dict[int, float]:
        """Return the most pods that each queue may have, by queue row, for the queues that have such a limit.

        The limits of a queue's ancestors count too.
        """
        self.by_queue()
        return self._pod_limits

    @property
    def stated(self) -> FloatArray:
        """The `spec.capability` of each queue, by resource and row, without the limits of its ancestors.

        Use it to divide the cluster or to display a queue. To find out what a job may use, call `over` or `left`.
        """
        stated: FloatArray = self._table.capability[:, : self._table.n]
        return stated

    def ignores(self, name: str, most: float) -> bool:
        """Return whether the capability entry `name: most` is a device quota that has no effect."""
        return self._device_rules is not None and self._device_rules.ignores(name, most)

    def _current_version(self) -> tuple[int, int]:
        return self._state.global_version, self._state.space.version

    def _read(self) -> dict[str, list[Capability]]:
        queues, table = self._state.queues.values(), self._table
        own: dict[str, Capability] = {}
        for queue in [queue for queue in queues if queue.obj.spec.capability]:
            with self._state.object_faults.isolate(queue):
                own[queue.name] = Capability(table, queue.name, self._most(queue))
        of_cohorts: dict[str, Capability] = {}
        for name in self._cohorts(own) if self.is_hierarchical else []:
            most = own[name].most
            of_cohorts[name] = Capability(table, name, [each if c == PODS else inf for c, each in enumerate(most)])
            most[PODS] = inf
        found: dict[str, list[Capability]] = {}
        for queue in list(queues) if own else []:
            is_in_cohort = keys.PODS in queue.obj.spec.deserved
            for above in self.lineage(queue):
                for capability in of_cohorts.get(above.name) if is_in_cohort else None, own.get(above.name):
                    if capability is not None:
                        capability.members[queue.name] = queue.row
                        found.setdefault(queue.name, []).append(capability)
        return found

    def _cohorts(self, own: dict[str, Capability]) -> list[str]:
        """Return the names of the queues that stand for a Kueue cohort, or for a member of one, and that limit pods.

        The pod limit of such a queue applies only to the queues that list `pods` in `spec.deserved`. `own` has each
        queue's own capability, by queue name.
        """
        deserved = self._table.cells.deserved[PODS]
        members = {name: queue for name, queue in self._state.queues.items() if keys.PODS in queue.obj.spec.deserved}
        limited = [name for name in members if name in own and own[name].most[PODS] < inf]
        # `vcsched migrate` 0.3.0 wrote no marker on a cohort, but its top queue always deserves exactly its limit.
        tops = {name for name in limited if own[name].most[PODS] == deserved[members[name].row]}
        tops &= {queue.obj.spec.parent for queue in members.values()}
        return [name for name in limited if any(each.name in tops for each in self.lineage(members[name]))]

    def _most(self, queue: Queue) -> list[float]:
        most: list[float] = self.stated[:, queue.row].tolist()
        if not self._limits_pods or queue.name == ROOT:  # Volcano writes the size of the cluster into the root
            most[PODS] = inf
        names = self._state.space.names
        return [inf if self.ignores(names[column], each) else each for column, each in enumerate(most)]


def least_unused(capabilities: Iterable[Capability], column: int) -> float:
    """Return the smallest unused amount of a resource among some capabilities; infinity if there are none."""
    return min([each.unused(column) for each in capabilities], default=inf)


def counts_against(limit: Container[str], job: Job | None) -> bool:
    """Return whether a job counts against `limit`: a `Capability`, or the names of queues with a common share."""
    return limit.covers(job) if isinstance(limit, Capability) else job is not None and job.queue_name in limit


def _contents(by_queue: dict[str, list[Capability]]) -> dict[str, list[object]]:
    """Return plain values that describe the capabilities in `by_queue`, so that `==` detects a changed limit."""
    return {
        # Members are listed once, under the limiting queue.
        name: [(each.most, each.members) if each.queue == name else each.queue for each in found]
        for name, found in by_queue.items()
    }
