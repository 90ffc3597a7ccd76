"""The possible victims of `reclaim`: the pods of queues that hold more than their share."""

from math import inf
from operator import gt, is_
from typing import TYPE_CHECKING, override

from vcsched.actions.eviction.search.index import VictimIndex, VictimJobChanges, rows_of
from vcsched.actions.eviction.victims.shares import has_reclaimable_status, predictors
from vcsched.columns.change_log import Cursor
from vcsched.model.protection import is_reclaimable

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.actions.eviction.search.index import Victim
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request
    from vcsched.search.rules import Ask

SURPLUS, PART, OWED, KEPT = range(4)
"""The kinds of victims in `reclaim`, by what the eviction means to the victim's queue. Lower kinds are evicted first.

- SURPLUS: the queue still holds all that it deserves.
- PART: the queue falls below its share, and may then reclaim from others.
- OWED: the queue could at once reclaim the same resources. Such a pod may be evicted only for a queue that stays within
  its own share.
- KEPT: the pod is not evicted.
"""

_Verdict = tuple[int, float]  # the kind, and the highest priority of a job that could lose such a pod


class OverShare(VictimIndex):
    """The victim index of `reclaim`. One index covers all queues.

    It serves the reclaiming jobs of all queues with the same `protectors` (see `Queue`), because the same subtrees are
    closed to them.

    Whether a pod can be reclaimed, and as which kind of victim, is cached by queue and request until the queue's usage
    changes.

    - If the usage has risen, more of the queue's pods may be reclaimable than the index knows. In that case all nodes
      with pods of the queue are marked as outdated.
    - If the usage has fallen, the index can only list too many victims. The search corrects that when it tries a node
      with pods of the queue.
    """

    def __init__(self, ssn: Session, protectors: tuple[Queue, ...] = ()) -> None:
        super().__init__(ssn, kinds=KEPT)
        self.epoch = ssn.cluster_state.epoch
        self._protectors = protectors
        self._jobs = VictimJobChanges()
        self._queues: Cursor[Queue] = Cursor()
        self._current: dict[Queue, dict[Request, _Verdict]] = {}
        self._indexed: dict[Queue, dict[Request, _Verdict]] = {}  # the strictest that any row may hold
        self._usage: dict[Queue, list[float]] = {}
        self._unchecked: dict[Queue, None] = {}  # queues that gained resources since `_check`
        self._unlogged: dict[Queue, None] = {}  # queues that gained resources since `_log_gains`
        self._crowded: dict[Queue, set[int]] = {}  # by `Spares.crowded`, until a change of shares finds them unused
        self._still_crowded: set[Queue] = set()  # named again since shares last changed
        self._asked: set[Hashable] = set()  # the keys of the reclaimers that `add_crowded` saw in this session
        self._shares: list[object] = []
        self._voters: list[str] = []
        self._version = 0
        self._global_version = -1

    def begin(self, ssn: Session) -> None:
        """Apply the changes since the action last ran. No node is read until a job needs the index."""
        self._ssn = ssn
        self._rules = ssn.reclaimable.spares if ssn.eviction_policy.protects else []
        self._predictors = predictors(ssn)
        self._asked.clear()
        self.follow_nodes()
        changed, voters = self._jobs.at_start(ssn), [entry.plugin for entry in ssn.reclaimable.registered]
        is_known = changed is not None and voters == self._voters
        self.invalidate(rows_of(changed or ()) if is_known else range(self._state.nodes.n))
        shares = [rule.since for rule in ssn.reclaimable.spares]  # the same objects while queues deserve the same
        is_known = is_known and self._global_version == self._state.global_version
        if not (is_known and all(map(is_, shares, self._shares, strict=False))):
            self._shares, self._voters, self._global_version = shares, voters, self._state.global_version
            self._version += 1
            self._indexed = {queue: known for queue, known in self._indexed.items() if queue.jobs}
            self._current, self._usage, self._unlogged = {}, {}, {}
            self._unchecked = dict.fromkeys(self._indexed)
            self._crowded = {queue: self._crowded[queue] for queue in self._still_crowded}
            self._still_crowded.clear()
        self._follow_queues()

    def refresh_for(self, queue: Queue | None) -> None:
        """Bring the index up to date for a reclaiming job of this queue.

        A queue does not reclaim from itself, so a rise in this queue's own usage is applied only when a job of another
        queue uses the index.
        """
        if changed := self._jobs.meanwhile(self._ssn):
            self.invalidate(rows_of(changed))
        self._follow_queues()
        for other in [other for other in self._unchecked if other is not queue]:
            del self._unchecked[other]
            self._check(other)
        self.follow_nodes()

    def add_crowded(self, ask: Ask) -> None:
        """Add to the index the pods that this task may reclaim only because they crowd the nodes that it needs.

        Their queue may be within its share of the whole cluster, but uses too much of a pool of nodes, such as those of
        one GPU type. `Spares.crowded` names these queues and nodes. The pods get the victim kind `OWED`.
        """
        key = ask.queue, ask.task.request, ask.shape, 0 if ask.job is None else ask.job.min_available
        if key in self._asked:
            return
        self._asked.add(key)
        for rule in self._rules:
            for queue, rows in rule.crowded(ask.task) if rule.crowded is not None else ():
                if not queue.is_reclaimable_within(self._protectors):
                    continue
                self._still_crowded.add(queue)
                if new := rows - self._crowded.setdefault(queue, set()):
                    self._crowded[queue] |= new
                    self.invalidate(new)

    def kinds_for(self, ask: Ask) -> int:
        """Return the lowest kind of victim that the task may not evict. It may evict all lower kinds.

        The result is `OWED` if the task would take its own queue beyond its share, and otherwise `KEPT`.
        """
        return OWED if self.would_exceed_share(ask) else KEPT

    def would_exceed_share(self, ask: Ask) -> bool:
        """Return whether the plugins predict that the task's queue would exceed its share with the task."""
        queue = ask.queue
        assert queue is not None
        return bool(self._predictors) and all(each.owes(queue, ask.task.request) for each in self._predictors)

    @override
    def victims_on(self, node: Node) -> list[Victim]:
        victims: list[Victim] = []
        ssn, current = self._ssn, self._current
        for task in node.tasks.values():
            job = task.job
            if job is None or job.queue is None or not (has_reclaimable_status(ssn, task) and is_reclaimable(task)):
                continue
            known = current.get(job.queue)
            kind, highest = (known and known.get(task.request)) or self._verdict(job.queue, task.request)
            if kind != KEPT and job.priority <= highest:
                victims.append((task, kind))
            elif self._crowded and node.row in self._crowded.get(job.queue, ()):
                victims.append((task, OWED))
        return victims

    @override
    def version(self) -> Hashable:
        return self._version

    @override
    def position(self) -> int:
        self._log_gains()
        return super().position()

    @override
    def changed_since(self, position: int) -> list[int] | None:
        self._log_gains()
        return super().changed_since(position)

    def _log_gains(self) -> None:
        """Add to `log` the nodes of queues whose usage has grown, since more of their pods may now be reclaimed."""
        for queue in self._unlogged:
            if any(kind != KEPT for kind, _ in self._indexed.get(queue, {}).values()):
                self.log.rows.extend(rows_of(queue.jobs.values()))
        self._unlogged.clear()

    def _follow_queues(self) -> None:
        for queue in self._queues.take(self._state.queue_log) or ():
            if queue not in self._indexed:
                continue
            before = self._usage.get(queue)
            usage = self._usage[queue] = self._state.queue_table.charged[:, queue.row].tolist()
            if usage != before:
                self._current.pop(queue, None)
                if before is None or any(map(gt, usage, before, strict=False)):
                    self._unchecked[queue] = self._unlogged[queue] = None

    def _check(self, queue: Queue) -> None:
        """Mark the nodes with pods of a queue as outdated, if the queue has more evictable pods than the
        index knows.
        """
        indexed = self._indexed.get(queue, {})
        is_obsolete = len(indexed) > 2 * len(queue.jobs) + 16  # mostly requests of pods that have gone
        for request, (kind, highest) in list(indexed.items()):
            now = self._verdict(queue, request)
            if is_obsolete or now[0] < kind or now[1] > highest:
                self._indexed[queue] = dict(self._current[queue])
                self.invalidate(rows_of(queue.jobs.values()))
                return

    def _verdict(self, queue: Queue, request: Request) -> _Verdict:
        current = self._current.get(queue)
        if current is None:
            current = self._current[queue] = {}
        verdict = current.get(request)
        if verdict is None:
            highest = inf
            for rule in self._rules:
                highest = highest if rule.most is None else min(highest, rule.most(queue, request))
            verdict = current[request] = self._kind(queue, request), highest
            indexed = self._indexed.setdefault(queue, {})
            before = indexed.get(request, verdict)
            indexed[request] = max(before[0], verdict[0]), min(before[1], highest)
        return verdict

    def _kind(self, queue: Queue, request: Request) -> int:
        if not queue.is_reclaimable_within(self._protectors) or not all(
            rule.could(queue, request) for rule in self._rules
        ):
            return KEPT
        if not any(each.lacks(queue, request) for each in self._predictors):
            return SURPLUS
        return OWED if all(each.claims(queue, request) for each in self._predictors) else PART
