"""Reads the logs of a job's containers, and passes on each line with its source."""

import asyncio
import re
from collections.abc import Callable
from contextlib import nullcontext
from functools import partial

from vcsched.client.logs.gaps import gaps
from vcsched.client.logs.probes import NodeProbes, is_node_down
from vcsched.client.logs.progress import Progress, start_error, was_requeued
from vcsched.client.notes import say
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.outline import Obj, at, items, text
from vcsched.kube.workloads.status import SUSPENDED
from vcsched.runner.plan import INIT_CONTAINER

MOST_STREAMS = 200
"""The most logs that are followed at once. Each takes a connection, and macOS allows a process 256 open files."""
RETRIES = 5
SILENCE_S = 3.0
"""How long to wait for a log's first response before warning about its node and going on with the next log."""

_REMOVED = re.compile(
    r'unable to retrieve container logs|failed to try resolving symlinks|in pod ".*" is terminated|pods ".*" not found'
)
_STAMPED = re.compile(r"(\d{4}-\S+) (.*)", re.DOTALL)

Write = Callable[[str, str], None]


class Logs:
    """Prints the logs of a job's containers: one after the other, or with `follow` all at once.

    A container that restarts has a new log, and each log is printed once. `write` is called with
    the pod's rank or name and one line.
    """

    def __init__(self, job: Progress, write: Write, *, follow: bool, tail: int | None = None) -> None:
        self._job, self._write, self._follow, self._tail = job, write, follow, tail
        self._streams = asyncio.Semaphore(MOST_STREAMS)
        self._turn = nullcontext() if follow else asyncio.Lock()
        self._slow_nodes: set[str] = set()
        self._readers: list[asyncio.Task[None]] = []  # those that `_tasks` have started, and the probes
        self._logs: dict[tuple[str, str, int], tuple[Obj, _Printer]] = {}  # those being read, with their pods
        self._probes = NodeProbes(job)
        self._tasks: dict[tuple[str, str, int], asyncio.Task[None]] = {}  # by pod uid, container and restarts
        self._running: set[tuple[str, str, int]] = set()
        self._seen: list[Obj] = []  # the metadata and conditions of the pods of `_tasks`
        self._unread = 0
        self._retried: set[str] = set()  # the names of the pods whose retry was announced
        self._deleted: dict[str, Obj] = {}  # by uid, the pods that were deleted while they ran
        self._disrupted: dict[str, Obj] = {}  # by uid, the pods whose disruption was announced

    async def print(self, *, waits: bool = True) -> bool:
        """Wait for the job to start and print its logs, with `follow` until it ends.

        Return whether any log could be read.

        With `waits=False`, return True at once if the job has not started.
        """
        job = self._job
        if self._follow:
            self._readers.append(asyncio.create_task(self._report_dead_nodes()))
        try:
            if job.end:  # the caller has fetched it
                self._start_streams()
            while not job.end and (self._follow or not self._tasks):
                await job.fetch(follows_update=True)
                self._start_streams()
                if not (waits or self._tasks or job.end):
                    return True
                self._say_disruptions()
                self._say_retries()
                await job.say_why_it_waits()
                for task in self._tasks.values():
                    if task.done():
                        task.result()
            if not self._tasks:
                say(f"{job.found} {job.end}, and has no pod with logs")
            # Some operators leave workers running after the end, and their streams would never close.
            lasting = [self._tasks[key] for key in self._running] if self._follow else []
            await asyncio.gather(*(task for task in self._tasks.values() if task not in lasting))
            if lasting:
                await asyncio.wait(lasting, timeout=5)
            for gap in gaps(job, self._seen):
                say(f"Warning: {gap}")
            self._warn_of_unfinished()
            if job.only_rank is None and (failed := job.failed_tasks()):
                say(failed)
            return self._unread < len(self._tasks)
        finally:
            tasks = [*self._tasks.values(), *self._readers]
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    def _start_streams(self) -> None:
        before, self._running = len(self._running), set()
        for pod in self._job.pods:
            statuses = [*items(pod, "status.initContainerStatuses"), *items(pod, "status.containerStatuses")]
            statuses = [
                each for each in statuses if each["name"] != INIT_CONTAINER or at(each, "state.terminated.exitCode")
            ]
            for each in statuses:
                key = pod["metadata"]["uid"], each["name"], each.get("restartCount", 0)
                if at(each, "state.running"):
                    self._running.add(key)
                has_log = key in self._running or at(each, "state.terminated") or at(each, "lastState.terminated")
                if has_log and key not in self._tasks:
                    name = pod["metadata"]["name"].removeprefix(f"{self._job.obj['metadata']['name']}-")
                    prefix = str(self._job.rank(pod)) if self._job.is_indexed else name
                    prefix += f"/{each['name']}" if statuses[1:] else ""
                    conditions = items(pod, "status.conditions")
                    self._seen.append({"metadata": pod["metadata"], "status": {"conditions": conditions}})
                    error = start_error(each)
                    work = (
                        self._say_unstarted(prefix, error)
                        if error
                        else self._read_in_turn(pod, key, prefix, self._tail)
                    )
                    self._tasks[key] = asyncio.create_task(work)
        self._tail = None  # what starts later is new as a whole
        if self._follow and before <= MOST_STREAMS < len(self._running):
            say(f"Warning: {MOST_STREAMS} containers are followed at a time; choose others with `logs --rank`")

    def _say_disruptions(self) -> None:
        """Report each eviction or lost node once, however many pods it affects. Also record which pods were deleted."""
        by_cause: dict[str, list[Obj]] = {}
        for pod in self._job.pods:
            for each in items(pod, "status.conditions") if pod["metadata"]["uid"] not in self._disrupted else ():
                if (each.get("type"), each.get("status")) == (keys.DISRUPTION_TARGET, "True"):
                    self._disrupted[pod["metadata"]["uid"]] = pod
                    by_cause.setdefault(each.get("message") or each.get("reason", ""), []).append(pod)
            is_deleted = at(pod, "metadata.deletionTimestamp") and at(pod, "status.phase") == "Running"
            if is_deleted and not at(self._job.obj, "spec.successPolicy"):  # which deletes the pods that are left
                self._deleted[pod["metadata"]["uid"]] = pod
        for cause, pods in by_cause.items():
            say(f"{self._job.found}: a disruption stops {self._job.called(*pods)}: {cause}")

    def _warn_of_unfinished(self) -> None:
        """Warn if an Indexed Job has completed although some of its pods were stopped before they finished.

        Kubernetes counts an evicted or deleted pod as completed if it exits with 0.
        """
        job, stopped = self._job, self._disrupted | self._deleted
        later = {job.rank(pod) for pod in self._seen if pod["metadata"]["uid"] not in stopped}
        later |= {job.rank(pod) for pod in job.pods if not at(pod, "metadata.deletionTimestamp")}  # a refused eviction
        pods = [pod for pod in stopped.values() if job.rank(pod) not in later]
        if pods and job.is_indexed and job.end == "completed":
            advice = "exit with 143 after SIGTERM to be restarted"
            say(f"Warning: {job.called(*pods)} exited with 0 after a disruption, which counts as completed; {advice}")

    def _say_retries(self) -> None:
        """Announce each retry once, after the last line of the pod that failed."""
        job, unfinished = self._job, {key[0] for key, task in self._tasks.items() if not task.done()}
        for end in job.retried_failures():
            if end.pod not in self._retried and (pod := job.pod_of(end))["metadata"]["uid"] not in unfinished:
                self._retried.add(end.pod)
                if was_requeued(pod):
                    if job.is_array or not job.rank(pod):
                        say(f"{job.found}: {job.called(pod) if job.is_array else 'it'} has gone back to its queue")
                elif pod["metadata"]["uid"] in self._disrupted:
                    say(f"{job.found}: {job.called(pod)} has stopped and is restarted")
                else:
                    say(f"{job.found}: {job.blame([end])} and is retried")

    async def _say_unstarted(self, prefix: str, error: str) -> None:
        self._unread += 1
        say(f"[{prefix}] the container could not start: {error}")

    async def _read_in_turn(self, pod: Obj, key: tuple[str, str, int], prefix: str, tail: int | None) -> None:
        """Print one log, after the logs that were started before it.

        The next log begins when this one has ended, or earlier if this log's node is slow to answer.
        """
        log, node = _Printer(partial(self._write, prefix)), text(pod, "spec.nodeName")
        async with self._streams:
            async with self._turn:
                reading = asyncio.create_task(self._read(pod, key, log, tail))
                self._readers.append(reading)
                self._logs[key] = pod, log
                reading.add_done_callback(lambda _: self._logs.pop(key))
                is_slow = node in self._slow_nodes and not self._follow  # a followed one may have returned
                await asyncio.wait([reading], timeout=0 if is_slow else SILENCE_S)
                if log.has_answer or reading.done():
                    return await reading
                self._slow_nodes.add(node)
            self._say_delayed(pod, log, _no_answer(pod))
            return await reading

    async def _read(self, pod: Obj, key: tuple[str, str, int], log: _Printer, tail: int | None) -> None:
        """Print one log.

        Proxies and kubelets close long streams, so a closed stream is reopened from the time of its last line.
        """
        path, node = self._job.log_path(pod), text(pod, "spec.nodeName")
        query = {"container": key[1], "timestamps": "true", "follow": str(self._follow).lower()}
        failures, was_read = 0, False
        while True:
            was_running = self._follow and key in self._running
            start = {"sinceTime": log.last} if log.last else {} if tail is None else {"tailLines": str(tail)}
            log.resume()
            try:
                async for lines in self._job.client.lines(path, query | start, 0, 0, is_log=True):
                    failures = 0 if self._follow else failures
                    log.has_answer, log.delay = True, ""
                    self._slow_nodes.discard(node)
                    self._probes.note_answer(node)
                    for line in lines:
                        log.print(line.decode(errors="replace"))
                was_read = True
                if not was_running:
                    if log.remark and not log.last:
                        self._give_up(pod, log, log.remark)
                    return
            except ApiError as error:
                if error.status == 403:
                    raise
                is_down = is_node_down(error)
                cause = _no_answer(pod) if is_down else error.message
                log.has_answer = log.has_answer or not is_down
                if not error.worth_a_retry or ((is_down or failures >= RETRIES) and not was_running):
                    if not (log.last or was_read) or error.worth_a_retry:
                        self._give_up(pod, log, cause)
                    return
                if ((failures := failures + 1) == RETRIES or is_down) and was_running:
                    self._say_delayed(pod, log, cause)
            await asyncio.sleep(1)
            if (*key[:2], key[2] + 1) in self._tasks:  # the container has restarted, and the path leads to that run
                return

    async def _report_dead_nodes(self) -> None:
        async for node in self._probes.dead_nodes(lambda: [(pod, key[1]) for key, (pod, _) in self._logs.items()]):
            for pod, log in self._logs.values():
                if text(pod, "spec.nodeName") == node:
                    self._say_delayed(pod, log, _no_answer(pod))

    def _say_delayed(self, pod: Obj, log: _Printer, cause: str) -> None:
        if cause != log.delay:
            log.delay = cause
            say(f"Warning: waiting for the log of {self._job.called(pod)}: {cause}")

    def _give_up(self, pod: Obj, log: _Printer, cause: str) -> None:
        self._unread += not log.last
        if _REMOVED.search(cause):
            is_suspended = self._job.found.source.status_of(self._job.obj).state == SUSPENDED
            cause = "it was deleted with its container" + ", since the job is suspended" * is_suspended
        said = f"Warning: the log of {self._job.called(pod)} cannot be read: {cause}"
        say("; ".join(filter(None, (said, self._job.kept_output() if self._unread <= 1 else ""))))


def _no_answer(pod: Obj) -> str:
    return f"its node {text(pod, 'spec.nodeName')} does not answer"


class _Printer:
    """Prints one log across reconnections, without repeating a line.

    A new connection starts at the last timestamp. Several lines can share that timestamp, as the updates of a progress
    bar do, so the class also counts how many of those it has printed.
    """

    def __init__(self, write: Callable[[str], None]) -> None:
        self._write = write
        self.last, self._count = "", 0  # the latest time, and how many lines were printed with it
        self._resumed_at, self._to_skip = "", 0
        self.remark = ""  # a line without a time is the kubelet's, about a container that is gone
        self.has_answer = False
        self.delay = ""  # the cause that was announced since the last answer

    def resume(self) -> None:
        """Prepare for a new connection, which will repeat lines that were already printed."""
        self._resumed_at, self._to_skip = self.last, self._count

    def print(self, line: str) -> None:
        """Print a log line without its leading timestamp, unless the line was printed before.

        A line without a timestamp is stored in `remark` instead.
        """
        if not (found := _STAMPED.match(line)):
            self.remark = line
            return
        for part in re.split("\r+", found[2].strip("\r")):
            if found[1] == self._resumed_at and self._to_skip:
                self._to_skip -= 1
            elif found[1] >= self._resumed_at:
                if found[1] > self.last:
                    self.last, self._count = found[1], 0
                self._count += found[1] == self.last
                self._write(part)
