"""Waits for jobs. Each is read from the API server while its object exists, and from the history afterwards."""

import asyncio
import itertools
import math
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace

from vcsched.client.access.cluster import Cluster, connected
from vcsched.client.access.connection import current
from vcsched.client.errors import Error, NoSchedulerError, NotFoundError, NotReadyError, UsageError
from vcsched.client.logs import progress
from vcsched.client.logs.by_pods import BY_PODS
from vcsched.client.logs.finding import find_job
from vcsched.client.logs.progress import Progress
from vcsched.client.polling import poll
from vcsched.client.wait.results import Result, failed_step, has_steps, live_result, recorded_result
from vcsched.client.workloads.finding import served_kinds
from vcsched.client.workloads.identity import Job, job_of, same_job, timeline_of
from vcsched.kube.workloads.kinds import Source
from vcsched.kube.workloads.outline import text
from vcsched.model.job_state import COMPLETED, ENDED, FAILED, PENDING, RUNNING, UNKNOWN
from vcsched.model.work import unix_time

GOALS = {"end": ENDED, "start": (RUNNING, *ENDED)}
"""For each value of --for, the job states that end the wait."""
HISTORY_S = 30.0
"""How long the history may lack a deleted job, or be unavailable, before the result counts as unknown."""
JOBS_PER_POLL = 10
"""When waiting for more jobs than this, the poll interval grows in proportion, to limit the rate of requests."""


def wait_for(
    jobs: Sequence[Job],
    goal: str,
    timeout_s: float | None,
    on_done: Callable[[Result], None] = lambda _: None,
) -> list[Result]:
    """Wait until all jobs have reached `goal` ("start" or "end") or the timeout has passed, and return their results.

    Each job is read at least once. `on_done` is called for each job as it reaches the goal. Raises
    `Error`, and does so at once for a job that neither the cluster nor the history knows.
    """
    deadline = math.inf if timeout_s is None else time.monotonic() + timeout_s
    current().deadline = deadline
    with connected() as cluster:
        versions = served_kinds(cluster)
        left = everyone = [_Awaited(cluster, versions, job, goal, has_timeout=timeout_s is not None) for job in jobs]
        rounds = itertools.count()

        def look() -> bool:
            nonlocal left
            timeout_s = None if deadline == math.inf else deadline - time.monotonic()
            cluster.run(_next_round(left, timeout_s) if next(rounds) else _fetch(left))
            for each in left:
                each.ask_history()
                if each.is_done():
                    on_done(each.result)
            left = [each for each in left if not each.is_done()]
            return not left

        poll(look, deadline - time.monotonic(), pause_s=0)  # a round has its own pause, which depends on the jobs
        return [each.result for each in everyone]


async def _fetch(jobs: list[_Awaited]) -> None:
    tasks = [asyncio.ensure_future(each.fetch()) for each in jobs]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()


async def _next_round(jobs: list[_Awaited], timeout_s: float | None) -> None:
    with suppress(TimeoutError):
        async with asyncio.timeout(timeout_s):
            if (first := jobs[0]).live is not None and first.result.state != RUNNING:
                await first.live.say_why_it_waits()
            pauses_itself = any(each.live is not None for each in jobs)
            await asyncio.sleep(progress.POLL_S * (max(1, len(jobs) / JOBS_PER_POLL) - pauses_itself))
            await _fetch(jobs)


class _Awaited:
    """One job that is being waited for.

    `live` polls the job's objects in the API server. `live` becomes None once the objects are gone or cannot tell the
    result. The job history is then asked instead.
    """

    def __init__(
        self,
        cluster: Cluster,
        versions: dict[Source, str],
        job: Job,
        goal: str,
        *,
        has_timeout: bool,
    ) -> None:
        self._goal, self._has_timeout = goal, has_timeout
        self._missing: Error | None = None  # no object has the name, and the history has not answered
        self.live: Progress | None = None
        self.result = Result(job, UNKNOWN, None, f"{job} was deleted")
        self._fallback: Result | None = None  # while the history is asked: the result if it has no answer
        self._missed_since: float | None = None
        self._failed_step: Result | None = None  # the first that was seen; its pod may be deleted before the end
        self._uid = job.uid  # of the job's object
        self._newest = 0.0  # when the newest of the job's objects and pods that were seen was created
        try:
            found = same_job(job, find_job(cluster, job.kind, job.namespace, job.name, versions))
        except (NotFoundError, UsageError) as error:  # the latter for a kind that only its pods make known
            if job.uid:
                self._hand_over(self.result)
            else:
                self._missing = error
                self._find_latest(error)
        else:
            self.live = Progress(cluster.client, found)
            self.result = Result(job_of(found), PENDING, None, f"{found} is pending")

    def is_done(self) -> bool:
        return self.result.state in GOALS[self._goal]

    async def fetch(self) -> None:
        """Read the job's objects from the API server and update `result`. Cancelling the call leaves `result` as is."""
        if self.live is None:
            return
        await self.live.fetch(follows_update=True)
        result, self._uid = live_result(self.live, self._goal), self.live.obj["metadata"]["uid"]
        created = (text(each, "metadata.creationTimestamp") for each in (self.live.obj, *self.live.pods))
        self._newest = max(self._newest, unix_time(max(created)))
        self._failed_step = self._failed_step or failed_step(self.live)
        is_guess = result.state in ENDED and self.live.found.source.family == BY_PODS  # more pods may follow
        if result.state == UNKNOWN or is_guess:
            self._hand_over(self._with_failed_step(result))
        else:
            self.result = result

    def _with_failed_step(self, result: Result) -> Result:
        """Return the failure of a step in place of a result that is no worse than that."""
        return (self._failed_step or result) if result.state in (COMPLETED, UNKNOWN) else result

    def _hand_over(self, fallback: Result) -> None:
        self.live, self._fallback = None, fallback
        self.result = Result(fallback.job, PENDING, None, f"the history has not yet recorded the end of {fallback.job}")

    def ask_history(self) -> None:
        """Update the result from the job history, if the job's objects or its failed pods are gone."""
        if self._missing is not None:
            self._find_latest(self._missing)
        if self._fallback is not None:
            self._await_record(self._fallback)
        elif self.live is not None and self.result.state == FAILED and not self.live.first_failures():
            with suppress(Error):
                if (recorded := self._record(self.result.job)).state == FAILED:
                    self.result = recorded
        elif self.live is not None and self.result.succeeded and has_steps(self.live):
            self._doubt_success()

    def _doubt_success(self) -> None:
        """Change a Completed result to Unknown if one of the job's pods has failed.

        This is for jobs of kinds that vcsched does not know. Their state is guessed from conventional status fields, so
        a failed pod suggests that the guess was wrong.
        """
        failure = self._failed_step
        with suppress(Error):
            failure = failure or self._record(self.result.job)
        if failure is not None and failure.state == FAILED:
            said = f"{failure.message}; its result is unknown, because its status says that it has completed"
            self.result = Result(failure.job, UNKNOWN, None, said)

    def _await_record(self, fallback: Result) -> None:
        try:
            recorded = self._record(fallback.job)
        except Error as error:
            self._missed_since = self._missed_since or time.monotonic()
            may_come = isinstance(error, NotFoundError) or _is_outage(error)
            if fallback.state != UNKNOWN:
                self.result = fallback
            elif not may_come or time.monotonic() - self._missed_since >= HISTORY_S:
                self.result = replace(fallback, message=f"{fallback.message}; its result is unknown: {error.message}")
        else:
            self._missed_since = None
            if recorded.state in ENDED:
                self.result = self._with_failed_step(recorded)

    def _record(self, job: Job) -> Result:
        """Return the history's result for the awaited job, and not for another of its name.

        The history knows most jobs by the uid of their object. For the others, such as the steps of a workflow, the
        latest job of the name counts if it existed when the newest pod or object that was seen was created.
        """
        try:
            answer = timeline_of(replace(job, uid=self._uid)) if self._uid else None
        except NotFoundError:
            if job.uid:
                raise
            answer = None
        if answer is None:
            answer = timeline_of(job)
            if not answer["job"]["submitted"] <= self._newest <= (answer["job"]["ended"] or math.inf):
                raise NotFoundError(f"the history has only another {job}")
        return recorded_result(answer.get("outcome") or answer["job"])

    def _find_latest(self, missing: Error) -> None:
        """Look up the latest job with the awaited name in the history, and wait for that job from now on.

        If it has completed already, the result is unknown. It may be an earlier job, and the one that the user means
        may never have been created.

        `missing` is the error from the search for a live object. Raises `Error`.
        """
        job = self.result.job
        absent = f"there is no {job.kind or 'job'} {job.name} in namespace {job.namespace}"
        try:
            answer = timeline_of(job)
        except NotFoundError:
            if isinstance(missing, UsageError):
                raise missing from None
            raise NotFoundError(f"{absent}, nor in the history; see `vcsched jobs --all`") from None
        except Error as error:
            if not _is_outage(error):
                raise NotFoundError(f"{absent}; it may have ended, but {error.message}") from None
            said = f"{job} may have ended and been deleted from namespace {job.namespace}, but {error.message}"
            self._missed_since = self._missed_since or time.monotonic()
            if not self._has_timeout or time.monotonic() - self._missed_since >= HISTORY_S:
                raise NotReadyError(said) from None
            self.result = Result(job, PENDING, None, said)
        else:
            self._missing = self._missed_since = None
            latest, self._uid = recorded_result(answer.get("outcome") or answer["job"]), answer["job"]["uid"]
            if latest.succeeded:
                said = f"{absent}; an earlier {latest.message}. If you mean that one, give its uid, {self._uid}"
                self.result = Result(latest.job, UNKNOWN, None, said)
            else:
                self._hand_over(Result(replace(latest.job, uid=self._uid), UNKNOWN, None, f"{job} was deleted"))


def _is_outage(error: Error) -> bool:
    """Return whether an error is a temporary outage, so that the scheduler or the history may answer later."""
    return isinstance(error, NotReadyError | NoSchedulerError)
