"""The orders of queues, jobs, tasks and victims (spec 03 §7.3).

The plugins decide first. If none has a preference, a default such as the creation time does.
"""

import math
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import cmp_to_key, partial
from itertools import chain
from numbers import Real
from typing import TYPE_CHECKING, Any, Final, override

from vcsched.columns.live import JoinedQueue, KeyedQueue, Line, LiveQueue, Waiting
from vcsched.framework.combining import CurrentPlugin, Named, Point, Registered
from vcsched.model.object_faults import FAULTS, ObjectFaults

if TYPE_CHECKING:
    from vcsched.framework.points import Points
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.model.waiting.blocked import RetryCondition


class Order[T](Point[Callable[[T, T], int]]):
    """An extension point that orders items, such as jobs. `compare(a, b)` is negative if `a` comes first.

    The first plugin with a preference decides, and 0 means that none has one. A plugin may pass these options to `add`,
    along with its comparison:

    - `key`: a sort key function that returns a number, a string or a tuple of these. If every plugin gives a key, items
      are sorted by key, which is faster. The key must give the same order as the comparison, and must not change until
      the item itself is placed or evicted. An item for which a custom plugin's key fails comes last.
    - `lasts`: the key stays valid in later sessions, as long as the item and the cluster's capacity do not change.
    - `waiting(items)`: may return the plugin's own priority queue of the items, which is used if no other plugin is
      registered. Callers push only the item that they popped last.
    - `breaks_ties`: the plugin is asked after all other plugins, whatever its tier.
    """

    def __init__(self, turn: CurrentPlugin, *switches: str) -> None:
        super().__init__(turn, *switches)
        self.keys: dict[str, Callable[[T], Any]] = {}
        self._key: Callable[[T], tuple[Any, ...]] | None = None  # of the whole order, built on first use
        self._lasting: set[str] = set()
        self._tie_breakers: set[str] = set()
        self._waiting: dict[str, Callable[[Collection[T]], Waiting[T] | None]] = {}

    @override
    def add(
        self,
        plugin: Named,
        function: Callable[[T, T], int],
        key: Callable[[T], Any] | None = None,
        lasts: bool = False,
        waiting: Callable[[Collection[T]], Waiting[T] | None] | None = None,
        breaks_ties: bool = False,
    ) -> None:
        super().add(plugin, function)
        self._key = None
        if self.registered and self.registered[-1].plugin == plugin.name:
            if key is not None:
                is_ours = type(plugin).__module__.startswith("vcsched.plugins.")
                self.keys[plugin.name] = key if is_ours else partial(self._checked, plugin.name, key)
                if lasts:
                    self._lasting.add(plugin.name)
            if waiting is not None:
                self._waiting[plugin.name] = waiting
            if breaks_ties:
                self._tie_breakers.add(plugin.name)
        if self._tie_breakers:
            self.registered.sort(key=lambda entry: entry.plugin in self._tie_breakers)
            self.functions = [entry.function for entry in self.registered]

    def waiting(self, items: Collection[T]) -> Waiting[T] | None:
        """Return a plugin's own priority queue of the items.

        Return None unless exactly one plugin is registered and that plugin provides a priority queue.
        """
        make = self._waiting.get(self.registered[0].plugin) if len(self.registered) == 1 else None
        return make(items) if make is not None else None

    @property
    def lasts(self) -> bool:
        """Whether unchanged items have the same order in later sessions."""
        return all(entry.plugin in self._lasting for entry in self.registered)

    def compare(self, a: T, b: T, *, _among: list[Registered] | None = None) -> int:
        for entry in _among or self.registered:
            try:
                answer = entry.function(a, b)
                if answer:
                    return 1 if answer > 0 else -1
            except FAULTS as error:
                if self._turn.faults is None:
                    raise
                self._turn.faults.caught(error, "it has no say in this comparison", entry.plugin)
        return 0

    def _checked(self, plugin: str, key: Callable[[T], Any], item: T) -> tuple[Any, ...]:
        try:
            return 0, _comparable(key(item))
        except FAULTS as error:
            if self._turn.faults is None:
                raise
            self._turn.faults.caught(error, "what it gives no place comes last", plugin)
            return (1,)

    def sort_key(self) -> Callable[[T], tuple[Any, ...]] | None:
        """Return a sort key that combines the keys of all plugins, or None if some plugin registered no key."""
        if self._key is None and all(entry.plugin in self.keys for entry in self.registered):
            self._key = _one_key([self.keys[entry.plugin] for entry in self.registered])
        return self._key


def _one_key[T](keys: list[Callable[[T], Any]]) -> Callable[[T], tuple[Any, ...]]:
    if len(keys) == 1:  # these three are a third cheaper than the general form
        first = keys[0]
        return lambda item: (first(item),)
    if len(keys) == 2:
        first, second = keys
        return lambda item: (first(item), second(item))
    if len(keys) == 3:
        first, second, third = keys
        return lambda item: (first(item), second(item), third(item))
    return lambda item: tuple([key(item) for key in keys])


def _comparable(key: object) -> tuple[str, Any]:
    """Wrap a plugin's key so that it can be compared with a key of any other type."""
    if isinstance(key, Real) and not math.isnan(key):
        return "", key
    if isinstance(key, str):
        return "text", key
    if isinstance(key, tuple):
        return "tuple", tuple([_comparable(part) for part in key])
    raise TypeError(f"{key!r} as a key, which is no number, text or tuple of these")


def queue_less(points: Points, a: Queue, b: Queue) -> bool:
    """Return whether queue a comes before queue b.

    The plugins decide first. On a tie, the queue that borrowed less recently comes first. Age and name decide last.
    """
    answer = points.queue_order.compare(a, b)
    if answer:
        return answer < 0
    return (a.borrowed_at, a.created, a.name) < (b.borrowed_at, b.created, b.name)


def queue_of_queues(points: Points, queues: Collection[Queue], *, all_move: bool = False) -> Waiting[Queue]:
    """Return a priority queue that pops the given scheduling queues in queue order.

    By default, a scheduling queue's place in the order may change only while that queue is popped. Set `all_move` if
    the place of any queue can change at any time.
    """
    if not all_move and (own := points.queue_order.waiting(queues)) is not None:
        return own
    key = points.queue_order.sort_key() if not all_move else None
    waiting: Waiting[Queue] = LiveQueue(partial(queue_less, points))
    if key is not None:
        waiting = KeyedQueue(lambda queue: (*key(queue), queue.borrowed_at, queue.created, queue.name))
    for queue in queues:
        waiting.push(queue)
    return waiting


def job_less(points: Points, a: Job, b: Job) -> bool:
    """Return whether job a comes before b: by the plugins, then by age, then by key."""
    answer = points.job_order.compare(a, b)
    if answer:
        return answer < 0
    return (a.created, a.key) < (b.created, b.key)


def job_queue(ssn: Session, refused: Sequence[tuple[RetryCondition, Line[Job]]] = ()) -> Waiting[Job]:
    """Return a priority queue that pops jobs in job order. An action may change a job only while the job is popped.

    It starts with the blocked jobs in `refused`, which has (retry condition, jobs blocked on it) pairs. Once a
    condition is no longer met, its remaining jobs may be skipped.
    """
    key = ssn.job_order.sort_key()
    waiting: Waiting[Job]
    if key is None:
        waiting = LiveQueue(partial(job_less, ssn))
    else:
        place = _with_defaults(key, ssn.cluster.object_faults)
        if refused and ssn.job_order.lasts:
            return JoinedQueue(
                place, [_while_open(condition, line.in_order(place).copy()) for condition, line in refused]
            )
        waiting = KeyedQueue(place)
    for job in dict.fromkeys(chain(*[line for _, line in refused])) if refused else ():
        waiting.push(job)
    return waiting


class _Last:
    """A part of a sort key that is greater than any other."""

    def __lt__(self, other: object) -> bool:
        return False

    def __gt__(self, other: object) -> bool:
        return True


_LAST: Final = _Last()


def _with_defaults(key: Callable[[Job], tuple[Any, ...]], faults: ObjectFaults) -> Callable[[Job], tuple[Any, ...]]:
    """Return a sort key for jobs: the plugins' `key`, then creation time and job key.

    If `key` raises an error for a job, the job is recorded in `faults` and sorted last.
    """

    def place(job: Job) -> tuple[Any, ...]:
        last: tuple[Any, ...] = job.created, job.key
        try:
            return key(job) + last
        except FAULTS as error:
            faults.add(job, error)
            return _LAST, *last

    return place


def revalidate_lines(ssn: Session) -> None:
    """Drop the cached sort keys of blocked jobs that may be stale. Call this before reading them in job order."""
    plugins = [entry.plugin for entry in ssn.job_order.registered]  # one may have failed to open
    totals = ssn.total.tobytes(), ssn.usable.in_service.tobytes()  # shares are fractions of them
    ssn.blocked_jobs.sorted_by((plugins, totals))
    ssn.blocked_jobs.changed(ssn.touched.values())


def first_pending(ssn: Session, accepts: Callable[[Job], bool], of: Callable[[Queue], bool]) -> dict[Queue, Job]:
    """Return the first pending job, in job order, of each queue. Blocked jobs count too.

    Only queues for which `of(queue)` is true count, and only jobs for which `accepts(job)` is true.
    """
    cluster, key = ssn.cluster_state, ssn.job_order.sort_key()
    first: dict[Queue, Job] = {}

    def offer(job: Job) -> bool:
        queue = job.queue
        is_pending = job.key in cluster.placeable or job.key in cluster.waiting_admission
        try:
            if queue is None or not is_pending or job.fault or not accepts(job):
                return False
        except FAULTS as error:
            cluster.object_faults.add(job, error)
            return False
        if queue not in first or job_less(ssn, job, first[queue]):
            first[queue] = job
        return True

    for job in cluster.untried:
        if job.queue is not None and of(job.queue):
            offer(job)
    place = _with_defaults(key, cluster.object_faults) if key is not None and ssn.job_order.lasts else None
    revalidate_lines(ssn)
    best: dict[Queue, tuple[Any, ...]] = {}
    for queue, line in ssn.blocked_jobs.lines():
        if not of(queue):
            continue
        if place is None:
            for job in line:
                offer(job)
        else:
            # The line is sorted, so it is read only until no later job in it can be the queue's first job.
            for position, job in line.in_order(place):
                if queue in best and best[queue] <= position:
                    break
                if offer(job):
                    best[queue] = position
    return first


def _while_open[T](condition: RetryCondition, places: Iterable[T]) -> Iterator[T]:
    for place in places:
        if condition.measure() < condition.needed:
            return
        yield place


def by_queue(ssn: Session, jobs: Iterable[Job]) -> tuple[Waiting[Queue], dict[str, Waiting[Job]]]:
    """Arrange jobs for an action that goes from queue to queue.

    Return a priority queue of the scheduling queues that have any of these `jobs`, and a dictionary that maps each
    scheduling queue's name to a priority queue of its jobs.
    """
    queues: dict[Queue, None] = {}
    jobs_of: dict[str, Waiting[Job]] = {}
    for job in jobs:
        queue = job.queue
        assert queue is not None
        if queue not in queues:
            queues[queue] = None
            jobs_of[queue.name] = job_queue(ssn)
        jobs_of[queue.name].push(job)
    return queue_of_queues(ssn, queues), jobs_of


def sub_job_less(points: Points, a: SubJob, b: SubJob) -> bool:
    """Return whether sub-job `a` comes before `b`: by the plugins, then by `SubJob.match_index`, then by key."""
    answer = points.sub_job_order.compare(a, b)
    if answer:
        return answer < 0
    return (a.match_index, a.key) < (b.match_index, b.key)


def tasks_in_order(points: Points, tasks: Iterable[Task]) -> list[Task]:
    """Return the tasks in placement order: by the plugins, then by index, then by age and uid.

    The index is the number at the end of a pod's name. It is used only if all tasks have one. Volcano instead compares
    some pairs by index and others by age, which is not transitive (spec 03 §21.11). Wherever Volcano's order is well
    defined, the result is the same.
    """
    listed = list(tasks)
    if len(listed) < 2:
        return listed
    by_index = all(task.index is not None for task in listed)
    key = points.task_order.sort_key()
    if key is not None:
        places: list[Any] = [(key(t), t.index if by_index else 0, t.created, t.uid, t) for t in listed]
        places.sort()
        return [place[-1] for place in places]
    last = number_and_age if by_index else age

    def compare(a: Task, b: Task) -> int:
        answer = points.task_order.compare(a, b)
        return answer or (-1 if last(a) < last(b) else 1 if last(a) > last(b) else 0)

    return sorted(listed, key=cmp_to_key(compare))


def task_less(points: Points, a: Task, b: Task) -> bool:
    """Return whether task `a` comes before `b`: by the plugins, then by index, then by age and uid.

    The index is the number at the end of a pod's name. It is used only if both tasks have one.
    """
    answer = points.task_order.compare(a, b)
    if answer:
        return answer < 0
    if a.index is not None and b.index is not None and a.index != b.index:
        return a.index < b.index
    return age(a) < age(b)


def victim_less(points: Points, preemptor: Task) -> Callable[[Task, Task], bool]:
    """Return `less(a, b)`, which says whether victim a is evicted before b for this preemptor (spec 03 §7.5).

    - Victims without a job come first.
    - Victims in the same queue follow the reverse job order.
    - Victims in different queues follow the plugins' victim queue order, or else the reverse queue order.
    - The reverse task order breaks ties.
    """
    home = preemptor.job.queue if preemptor.job is not None else None

    def less(a: Task, b: Task) -> bool:
        mine = a.job if a.job is not None and a.job.attached else None
        other = b.job if b.job is not None and b.job.attached else None
        if mine is other:
            return not task_less(points, a, b)
        if mine is None or other is None:
            return mine is None
        queue, rival = mine.queue, other.queue
        assert queue is not None
        assert rival is not None
        if home is None or queue is rival:
            answer = points.job_order.compare(mine, other)
            return answer > 0 if answer else not task_less(points, a, b)
        return loses_first(points, queue, rival, home)

    return less


def loses_first(points: Points, queue: Queue, other: Queue, home: Queue) -> bool:
    """Return whether `queue` loses pods before `other` to a preemptor of the queue `home`."""
    answer = points.victim_queue_order.compare(queue, other, home)
    return answer < 0 if answer else not queue_less(points, queue, other)


def number_and_age(task: Task) -> tuple[Any, ...]:
    return (task.index, task.created, task.uid)


def age(task: Task) -> tuple[Any, ...]:
    return (task.created, task.uid)


def placement_order(ssn: Session, job: Job, tasks: list[Task]) -> list[Task]:
    """Sort a job's pending tasks for placement. The tasks that the minimums of their roles need come first.

    Otherwise, surplus pods of one role could take the nodes that another role needs. Within both groups, the task order
    applies.
    """
    ordered = tasks_in_order(ssn, tasks)
    if not job.role_minimum or ssn.compat.first_choice_stands:
        return ordered
    needed, spare = job.needed_by_roles(ordered)
    return needed + spare


def waiting_tasks(ssn: Session, job: Job) -> list[Task]:
    """Return the job's pending tasks without gates, best-effort ones included, in `placement_order`."""
    tasks = [task for task in job.pending.values() if not task.gated]
    return placement_order(ssn, job, tasks) if len(tasks) > 1 else tasks
