"""Computes the metrics of a replay: usage over time, waiting times, and what was idle while jobs waited."""

import math
from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.cli.replay.fragmentation import Fragmentation, level, steps
from vcsched.cli.replay.workload import node_types
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.objects import Node, Pod, key_of
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.amounts.requests import pod_request

if TYPE_CHECKING:
    from vcsched.cli.replay.course import Course, Moved
    from vcsched.cli.replay.workload import Arrival, Workload
    from vcsched.columns.table import FloatArray

POINTS = 240
"""The number of points in each time series of the report."""
HOUR_S = 3600.0


def main_resource(workload: Workload) -> str:
    """Return the resource that a replay's report is about, usually a kind of GPU.

    Of the extended resources that nodes offer, it is the one that most jobs request. If nodes offer none, it is cpu.
    """
    offered = {name for obj in workload.cluster for name in getattr(getattr(obj, "status", None), "allocatable", {})}
    devices: list[str] = sorted(name for name in offered if "/" in name)
    if len(devices) < 2:
        return devices[0] if devices else "cpu"
    jobs: Counter[str] = Counter()
    for arrival in workload.arrivals:
        shapes = {id(pod.spec.containers): pod for pod in arrival.pods}.values()
        jobs.update({name for pod in shapes for name, amount in pod_request(pod).items() if amount})
    return max(devices, key=jobs.__getitem__)


class History:
    """Collects the metrics of one replay. Pass each event of `Course.run` to `take`, and call `figures` at the end."""

    def __init__(self, workload: Workload) -> None:
        self._workload = workload
        self.resource = main_resource(workload)
        self._sizes: dict[int, float] = {}  # by the id of the containers, which like pods share, also once bound
        self._size = [self._asked(arrival) for arrival in workload.arrivals]
        self._queue = [a.group.spec.queue if a.group is not None else "default" for a in workload.arrivals]
        self._moves: dict[str, list[tuple[float, float]]] = defaultdict(list)  # by queue: (when, change)
        self._fragmentation = Fragmentation()
        self._bound_s: dict[str, float] = {}  # by the uid of each running pod
        self._evicted_s: dict[int, set[float]] = defaultdict(set)  # by job: when it lost pods
        self._lost: dict[int, float] = defaultdict(float)  # by job, in resource-seconds
        types = node_types(workload, self.resource) if is_gpu(self.resource) else {}
        self._types = types if len(set(types.values())) > 1 else {}  # by node
        self._type_moves: dict[str, list[tuple[float, float]]] = defaultdict(list)  # as `_moves`, by GPU type
        self._type_hours: dict[str, dict[str, float]] = defaultdict(lambda: defaultdict(float))  # by type and queue

    def take(self, moved: Moved) -> None:
        """Record that some pods of a job took or released their resources."""
        sizes = [moved.sign * self._of_pod(pod) for pod in moved.pods]
        self._moves[self._queue[moved.job]].append((moved.at_s, sum(sizes)))
        for pod, size in zip(moved.pods, sizes, strict=True):
            self._fragmentation.take(moved.at_s, pod.spec.node_name, size)
            if gpu_type := self._types.get(pod.spec.node_name) if size else None:
                self._type_moves[gpu_type].append((moved.at_s, size))
            if moved.sign > 0:
                self._bound_s[pod.metadata.uid] = moved.at_s
                continue
            ran_s = moved.at_s - self._bound_s.pop(pod.metadata.uid)
            if gpu_type:
                self._type_hours[gpu_type][self._queue[moved.job]] += abs(size) * ran_s / HOUR_S
            if moved.is_eviction:
                self._evicted_s[moved.job].add(moved.at_s)
                self._lost[moved.job] += abs(size) * ran_s

    def interruptions(self, jobs: Sequence[int]) -> int:
        """Return how often the jobs with these numbers were hit by evictions.

        Pods of one job that are evicted at the same time count once.
        """
        return sum(len(self._evicted_s.get(number, ())) for number in jobs)

    def work_lost(self, jobs: Sequence[int]) -> float:
        """Return the work that the jobs with these numbers lost to evictions, as a fraction of the work they need."""
        needed = sum(self._size[number] * self._workload.arrivals[number].runs_s for number in jobs)
        return sum(self._lost.get(number, 0.0) for number in jobs) / needed if needed else 0.0

    def _asked(self, arrival: Arrival) -> float:
        """Return how much of the report's resource, such as GPUs, all pods of a job request together."""
        return sum(map(self._of_pod, arrival.pods))

    def _of_pod(self, pod: Pod) -> float:
        each = self._sizes.get(id(pod.spec.containers))
        if each is None:
            each = pod_request(pod).get(self.resource, 0.0) / _unit(self.resource)
            self._sizes[id(pod.spec.containers)] = each
        return each

    # ------------------------------------------------------------------ the end

    def figures(self, course: Course) -> dict[str, Any]:
        """Return the replay's metrics as JSON values. The same run gives the same values."""
        arrivals = self._workload.arrivals
        last_s = arrivals[-1].at_s if arrivals else 0.0
        end_s = max([last_s, *course.ended_s.values()])
        until_s = last_s or end_s  # where all jobs come at once, the whole run counts
        times = np.linspace(0.0, end_s, POINTS)
        by_node = self._offered()
        offers = np.array(sorted(move for moves in by_node.values() for move in moves)).reshape(-1, 2)
        uses = np.array(sorted(move for moves in self._moves.values() for move in moves)).reshape(-1, 2)
        free = self._fragmentation.free(by_node, times)
        by_queue = {name: level(np.array(moves), times) for name, moves in sorted(self._moves.items())}
        came = np.array([arrival.at_s for arrival in arrivals])
        began = np.sort(np.array(list(course.started_s.values())))

        def waiting(at: FloatArray) -> Any:
            return np.searchsorted(came, at, "right") - np.searchsorted(began, at, "right")

        starts, spans = steps(end_s, offers[:, 0], uses[:, 0], came)
        used, offered = level(uses, starts) * spans, level(offers, starts) * spans
        beside = waiting(starts) > 0
        waits = [course.started_s[n] - arrivals[n].at_s for n in sorted(course.started_s) if not arrivals[n].placed]
        return {
            "resource": self.resource,
            "total": float(level(offers, times).max()),
            "sessionsApartSeconds": course.period_s,
            "jobs": len(arrivals),
            "started": len(course.started_s),
            "neverStarted": len(arrivals) - len(course.started_s),
            "whyNeverStarted": self._why_never_started(course),
            "evictedPods": course.evicted,
            **({"endedByTimeLimit": cut} if (cut := len(course.cut_s.keys() & course.ended_s.keys())) else {}),
            "untilLastArrival": _part(used, offered, starts < until_s),
            "idleWhileJobsWait": 1.0 - _part(used, offered, beside) if beside.any() else 0.0,
            "freeInPieces": round(self._fragmentation.part_in_pieces(by_node, until_s), 4),
            "wait": _waits(waits),
            "bySize": self._by_size(course),
            "byQueue": self._by_queue(course),
            "delayByQueue": self._delay_by_queue(course),
            **({"byGpuType": self._by_type(by_node, until_s)} if self._types else {}),
            "series": {
                "hours": _rounded(times / HOUR_S),
                "waiting": [int(count) for count in waiting(times)],
                "used": {name: _rounded(held) for name, held in _largest(by_queue).items()},
                "free": {name: _rounded(left) for name, left in free.items()},
            },
        }

    def _why_never_started(self, course: Course) -> list[dict[str, Any]]:
        """Group the jobs that never started by queue and by the code of their reason, largest group first.

        A group's `example` is its most frequent reason, as a sentence.
        """
        groups: dict[tuple[str, str], Counter[str]] = defaultdict(Counter)
        for number, why in course.never_started():
            groups[self._queue[number], why.code or "unknown"][why.sentence or "the scheduler gave no reason"] += 1
        return [
            {"queue": queue, "reason": code, "jobs": said.total(), "example": said.most_common(1)[0][0]}
            for (queue, code), said in sorted(groups.items(), key=lambda group: -group[1].total())
        ]

    def _offered(self) -> dict[str, list[tuple[float, float]]]:
        """Return how each node's allocatable amount of the report's resource changes, as pairs of time and change."""
        there = {key_of(obj): self._of_node(obj) for obj in self._workload.cluster if type(obj) is Node}
        moves = {name: [(-1.0, amount)] for name, amount in there.items()}
        for change in self._workload.changes:
            news = change.news
            if type(news) is Upsert and type(news.obj) is Node:
                key, now = key_of(news.obj), self._of_node(news.obj)
            elif type(news) is Deleted and news.kind is Node:
                key, now = news.key, 0.0
            else:
                continue
            before, there[key] = there.get(key, 0.0), now
            moves.setdefault(key, []).append((change.at_s, now - before))
        return moves

    def _of_node(self, node: Node) -> float:
        return resources.amounts(node.status.allocatable).get(self.resource, 0.0) / _unit(self.resource)

    def _by_type(self, by_node: dict[str, list[tuple[float, float]]], until_s: float) -> dict[str, dict[str, Any]]:
        """Return for each GPU type the fraction that was in use until `until_s`, and the GPU-hours of each queue."""
        found = {}
        for gpu_type in sorted(set(self._types.values())):
            nodes = [name for name, each in self._types.items() if each == gpu_type]
            offers = np.array(sorted(move for name in nodes for move in by_node[name]))
            uses = np.array(self._type_moves[gpu_type]).reshape(-1, 2)
            starts, spans = steps(until_s, offers[:, 0], uses[:, 0])
            found[gpu_type] = {
                "untilLastArrival": _part(level(uses, starts) * spans, level(offers, starts) * spans, slice(None)),
                "hoursByQueue": {name: round(hours, 1) for name, hours in sorted(self._type_hours[gpu_type].items())},
            }
        return found

    def _by_size(self, course: Course) -> dict[str, dict[str, float]]:
        """Return the waiting times of jobs, and how many never started, grouped by the jobs' size.

        A job's size is its request of the report's resource, such as GPUs. The groups are 1, 2, 3 to 4, 5 to 8 and so
        on.
        """
        found: dict[int, list[float]] = defaultdict(list)
        jobs: Counter[int] = Counter()
        for number, size in enumerate(self._size):
            if self._workload.arrivals[number].placed:  # it was running before, so its wait is not known
                continue
            step = 0 if size <= 0 else 2 ** max(0, math.ceil(math.log2(size) - 1e-9))
            jobs[step] += 1
            if number in course.started_s:
                found[step].append(course.started_s[number] - self._workload.arrivals[number].at_s)
        return {
            _range(step): {**_waits(found[step]), "neverStarted": jobs[step] - len(found[step])}
            for step in sorted(jobs)
        }

    def _by_queue(self, course: Course) -> dict[str, dict[str, float]]:
        """Return for each queue its started jobs, resource-hours, mean wait and mean slowdown."""
        found: dict[str, list[tuple[float, float, float]]] = defaultdict(list)
        for number, started_s in sorted(course.started_s.items()):
            arrival = self._workload.arrivals[number]
            wait_s = started_s - arrival.at_s
            got = self._size[number] * (arrival.runs_s - course.cut_s.get(number, 0.0)) / HOUR_S
            found[self._queue[number]].append((got, wait_s, (wait_s + arrival.runs_s) / max(arrival.runs_s, 60.0)))
        return {
            name: {
                "jobs": len(rows),
                "resourceHours": round(sum(got for got, _, _ in rows), 1),
                "meanWaitMinutes": round(sum(wait for _, wait, _ in rows) / len(rows) / 60.0, 1),
                "meanSlowdown": round(sum(slowdown for _, _, slowdown in rows) / len(rows), 2),
            }
            for name, rows in sorted(found.items())
        }

    def _delay_by_queue(self, course: Course) -> dict[str, dict[str, float | None]]:
        """Return the delay, the interruptions and the lost work of each queue that has jobs.

        A queue's delay is None if none of its jobs has ended.
        """
        jobs: dict[str, list[int]] = defaultdict(list)
        for number, name in enumerate(self._queue):
            jobs[name].append(number)
        delays_s, found = course.delays_s(), {}
        for name, numbers in sorted(jobs.items()):
            minutes = [delays_s[number] / 60.0 for number in numbers if number in delays_s]
            found[name] = {
                "meanDelayMinutes": round(sum(minutes) / len(minutes), 1) if minutes else None,
                "interruptions": self.interruptions(numbers),
                "workLost": round(self.work_lost(numbers), 4),
                "neverEnded": len(numbers) - len(minutes),
            }
        return found


def _unit(name: str) -> float:
    """Return the divisor that converts a resource's internal amount to the report's unit.

    The report uses GiB for memory, and otherwise whole CPUs or devices.
    """
    return 2.0**30 if name == resources.MEMORY else 1000.0


def _largest(by_queue: dict[str, FloatArray], most: int = 8) -> dict[str, FloatArray]:
    """Return the time series of the `most` queues that used most, and one series for all others together."""
    order = sorted(by_queue, key=lambda name: (-float(by_queue[name].sum()), name))
    shown = {name: by_queue[name] for name in order[:most]}
    if order[most:]:
        shown[f"{len(order) - most} others"] = sum((by_queue[name] for name in order[most:]), np.zeros(POINTS))
    return shown


def _part(used: FloatArray, offered: FloatArray, chosen: Any) -> float:
    there = float(offered[chosen].sum())
    return round(float(used[chosen].sum()) / there, 4) if there else 0.0


def _waits(seconds: list[float]) -> dict[str, float]:
    minutes = np.array(seconds or [0.0]) / 60.0
    return {
        "jobs": len(seconds),
        "meanMinutes": round(float(minutes.mean()), 1),
        "medianMinutes": round(float(np.median(minutes)), 1),
        "p95Minutes": round(float(np.percentile(minutes, 95)), 1),
        "p99Minutes": round(float(np.percentile(minutes, 99)), 1),
        "worstMinutes": round(float(minutes.max()), 1),
    }


def _range(step: int) -> str:
    return str(step) if step <= 2 else f"{step // 2 + 1} to {step}"


def _rounded(values: FloatArray) -> list[float]:
    return [round(value, 2) for value in values.tolist()]
