"""Sorts victims into eviction order, with few calls to plugins.

The order is defined by `orders.victim_less`, which calls the plugins for every pair of victims. The answers stay the
same until a pod is evicted. So this module compares each pair of queues once, and sorts the pods of one queue by key.
That is impossible if a plugin gives no key, or if the comparisons contradict each other, as they can with equal shares.
Callers then fall back to a heap that compares pairs.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from typing import TYPE_CHECKING, Any, override

from vcsched.columns.live import LiveQueue
from vcsched.framework import orders
from vcsched.framework.combining import CurrentPlugin, Named, Point

if TYPE_CHECKING:
    from vcsched.framework.points import Points
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class VictimQueueOrder(Point[Callable[["Queue", "Queue", "Queue"], int]]):
    """The extension point that says which of two queues loses pods first, given the preemptor's queue.

    A plugin may register a function `key(preemptor, queues)` with its comparison. It takes the preemptor's queue and
    the queues to order, and returns a sort key function, or None if these queues cannot be sorted. The queue with the
    highest key loses pods first. The key is used only if no other plugin orders queues.
    """

    def __init__(self, turn: CurrentPlugin) -> None:
        super().__init__(turn)
        self._keys: dict[str, Callable[[Queue, Collection[Queue]], Callable[[Queue], Any] | None]] = {}

    @override
    def add(
        self,
        plugin: Named,
        function: Callable[[Queue, Queue, Queue], int],
        key: Callable[[Queue, Collection[Queue]], Callable[[Queue], Any] | None] | None = None,
    ) -> None:
        super().add(plugin, function)
        if key is not None:
            self._keys[plugin.name] = key

    def key(self, preemptor: Queue, queues: Collection[Queue]) -> Callable[[Queue], Any] | None:
        """Return a sort key for the queues, or None unless exactly one plugin is registered and provides a key."""
        make = self._keys.get(self.registered[0].plugin) if len(self.registered) == 1 else None
        return make(preemptor, queues) if make is not None else None

    def compare(self, left: Queue, right: Queue, preemptor: Queue) -> int:
        for entry in self.registered:
            answer = entry.function(left, right, preemptor)
            if answer:
                return 1 if answer > 0 else -1
        return 0


def sorted_victims(points: Points, preemptor: Task, victims: Collection[Task]) -> list[Task] | None:
    """Return the victims sorted in eviction order, or None if only pairwise comparison can order them."""
    home = preemptor.job.queue if preemptor.job is not None else None
    job_key, task_key = points.job_order.sort_key(), points.task_order.sort_key()
    if home is None or job_key is None or task_key is None:
        return None
    by_queue: dict[Queue, list[Task]] = {}
    numbered = 0
    for task in victims:
        job = task.job
        if job is None or not job.attached or job.queue is None:
            return None
        numbered += task.index is not None
        by_queue.setdefault(job.queue, []).append(task)
    if 0 < numbered < len(victims):
        return None
    queues = _queues_in_order(points, home, list(by_queue))
    if queues is None:
        return None
    ordered: list[Task] = []
    for queue in queues:
        tasks = by_queue[queue]
        if len(tasks) > 1:
            places: list[Any] = []
            for task in tasks:
                if not places or task.job is not job:  # pods of a job mostly stand together
                    job = task.job
                    assert job is not None
                    of_job = job_key(job)
                places.append((of_job, task_key(task), task.index if numbered else 0, task.created, task.uid, task))
            places.sort(reverse=True)
            tasks = [place[-1] for place in places]
        ordered += tasks
    return ordered


def _queues_in_order(points: Points, home: Queue, queues: list[Queue]) -> list[Queue] | None:
    """Return the `queues` in the order in which they lose pods to a preemptor of the queue `home`.

    Return None if the comparisons form a cycle.
    """
    if len(queues) < 2:
        return queues
    key = points.victim_queue_order.key(home, queues) if len(points.queue_order.registered) == 1 else None
    if key is not None:
        return sorted(queues, key=key, reverse=True)
    before = [0] * len(queues)  # for each queue, how many others lose pods after it
    for number, queue in enumerate(queues):
        for other in range(number):
            is_first = orders.loses_first(points, queue, queues[other], home)
            before[number if is_first else other] += 1
    places: list[Queue | None] = [None] * len(queues)
    for number, count in enumerate(before):
        places[-1 - count] = queues[number]
    found = [queue for queue in places if queue is not None]
    return found if len(found) == len(queues) else None


def in_live_order(points: Points, preemptor: Task, victims: Sequence[Task]) -> Iterator[Task]:
    """Yield the victims in eviction order, for a caller that evicts each one before it takes the next.

    An eviction changes shares, and can thus change the order of the remaining victims. The result follows such changes
    exactly as Volcano's heap does.
    """
    less = orders.victim_less(points, preemptor)
    ordered = sorted_victims(points, preemptor, victims) if len(victims) > 1 else None
    if ordered is None:
        waiting = LiveQueue(less, victims)
    else:
        # Many callers need only the first victim, so the heap is built after it.
        yield ordered[0]
        place = {task.uid: number for number, task in enumerate(ordered)}
        waiting = LiveQueue(lambda a, b: place[a.uid] < place[b.uid], victims)  # the order before any eviction
        waiting.pop()
        waiting.less = less
    while waiting:
        yield waiting.pop()
