"""The class `Client`."""

import math
import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from datetime import timedelta
from typing import Any, Literal

from vcsched.client.access import asking
from vcsched.client.access.cluster import Cluster, connected
from vcsched.client.access.connection import Connection, default_namespace, using
from vcsched.client.answers import Explanation, Status, explanation_of, status_of
from vcsched.client.arguments import CONNECTION, listed_words, options_of
from vcsched.client.errors import (
    Error,
    InvalidError,
    KubeconfigPathError,
    NotFoundError,
    RefusedError,
    UsageError,
)
from vcsched.client.explain.lookup import is_timeline, look_up
from vcsched.client.logs.finding import find_job, kind_and_name
from vcsched.client.logs.reading import Wanted, read_output
from vcsched.client.names import checked_name
from vcsched.client.notes import say
from vcsched.client.past.questions import first_submission, warn_of_gaps
from vcsched.client.past.records import recorded_jobs
from vcsched.client.polling import poll
from vcsched.client.submit.options import described
from vcsched.client.submit.submission import create, prepare
from vcsched.client.wait.results import Result
from vcsched.client.wait.waiting import GOALS, wait_for
from vcsched.client.workloads.cancellation import cancellation
from vcsched.client.workloads.finding import Found, find_one, served_kinds
from vcsched.client.workloads.identity import Job, job_of, same_job, target_of, timeline_of

ARRIVAL_S = 5.0
"""How long to keep asking the scheduler about a new job that it has not seen yet."""


Path = str | os.PathLike[str]


class WaitTimeoutError(Error, TimeoutError):
    """A wait has timed out. The jobs are not cancelled, and `results` has the current state of each."""

    def __init__(self, message: str, results: Sequence[Result] = ()) -> None:
        super().__init__(message)
        self.results = list(results)


class Client:
    """Submits and follows the jobs of one namespace, by default that of the kubeconfig's context.

    The arguments match the options of the `vcsched` commands, with the same defaults and environment variables. A
    client holds no connection, and threads may share it. Methods identify a job by a `Job`, or by a name such as
    "train" or "rayjob/tune".
    """

    def __init__(
        self,
        *,
        namespace: str | None = None,
        kubeconfig: Path | None = None,
        context: str | None = None,
        scheduler_namespace: str | None = None,
        daemon: str | None = None,
        token: str | None = None,
    ) -> None:
        if kubeconfig is not None and not os.path.isfile(kubeconfig):
            raise KubeconfigPathError(f"kubeconfig is {os.fspath(kubeconfig)!r}, which is no file")
        self._connection = Connection(
            kubeconfig=os.fspath(kubeconfig or ""),
            context=context or "",
            scheduler_namespace=scheduler_namespace or os.environ.get("VCSCHED_NAMESPACE", ""),
            daemon=os.environ.get("VCSCHED_DAEMON", "") if daemon is None else daemon,
            token=os.environ.get("VCSCHED_TOKEN", "") if token is None else token,
        )
        with self._call():
            self.namespace: str = checked_name(namespace or default_namespace(), "namespace")

    def submit(
        self,
        command: Sequence[str | float | os.PathLike[str]] = (),
        *,
        image: str | None = None,
        name: str | None = None,
        pods: int | None = None,
        gpus: int | None = None,
        gpu_type: str | None = None,
        cpu: str | float | None = None,
        memory: str | None = None,
        time: str | timedelta | None = None,
        queue: str | None = None,
        retries: int | None = None,
        array: str | int | None = None,
        after: Sequence[Job | str] = (),
        env: Mapping[str, object] | None = None,
        labels: Mapping[str, object] | None = None,
        volumes: Sequence[str] = (),
        files: Sequence[Path] = (),
        script: Path | None = None,
        options: Sequence[str] = (),
    ) -> Job:
        """Create a job as `vcsched submit` does.

        Pass any further options of that command in `options`, such as ["--rack", "rack"].
        """
        limit = f"{time.total_seconds():f}s" if isinstance(time, timedelta) else time
        named = {
            "image": image, "name": name, "pods": pods, "gpus": gpus, "gpu-type": gpu_type, "cpu": cpu,
            "memory": memory, "time": limit, "queue": queue, "retries": retries, "array": array, "after": after,
            "env": env, "label": labels, "volume": volumes, "file": files, "script": script,
        }  # fmt: skip
        given = options_of(named | {"namespace": self.namespace}, options)
        chosen = {field: given.pop(name) for name, field in CONNECTION.items() if name in given}
        words = listed_words("command", command, ["python", "train.py"])
        with self._call(**{field: tuple(each) if field == "as_groups" else each[-1] for field, each in chosen.items()}):
            spec = described(given, words, may_read_input=False)
            with connected(otherwise=RefusedError) as cluster:
                submitted = create(prepare(spec, cluster), cluster)
            if submitted.has_warning:  # an estimate would take seconds
                submitted.say_start()
            return job_of(submitted.found)

    def jobs(self, *, selector: str = "", queue: str = "", ended: bool = False) -> list[Status]:
        """List the jobs that have not ended, as `vcsched jobs` does. `ended` adds ended jobs from the history."""
        query = {"namespace": self.namespace, "selector": selector, "queue": queue}
        with self._call():
            if ended:
                answer = recorded_jobs(query | {"state": "", "user": "", "until": ""}, 0)
                warn_of_gaps(answer, first_submission(answer["jobs"]))
            else:
                answer = asking.ask("/jobs", query)
                if more := answer["count"] - len(answer["jobs"]):
                    say(f"Warning: the list lacks {more:,} jobs; narrow it with a selector or a queue")
            return list(map(status_of, answer["jobs"]))

    def explain(self, job: Job | str) -> Explanation:
        """Return why a job waits and what would help, or how it has ended."""
        with self._call():
            job = self._job(job)
            try:
                with connected() as cluster:
                    found = same_job(job, find_job(cluster, job.kind, job.namespace, job.name))
            except NotFoundError, UsageError:
                return explanation_of(timeline_of(job))
            return explanation_of(self._about(job_of(found)))

    def wait(
        self, job: Job | str, *, until: Literal["start", "end"] = "end", timeout: float | timedelta | None = None
    ) -> Result:
        """Wait as `vcsched wait` does, for at most `timeout` seconds. A failed job is a result, not an exception."""
        return self.wait_all([job], until=until, timeout=timeout)[0]

    def wait_all(
        self,
        jobs: Iterable[Job | str],
        *,
        until: Literal["start", "end"] = "end",
        timeout: float | timedelta | None = None,
    ) -> list[Result]:
        """Wait for several jobs, and return their results in the same order."""
        timeout_s = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
        if until not in GOALS:
            raise InvalidError(f"until is {until!r}; write 'start' or 'end'")
        if timeout_s is not None and not (isinstance(timeout_s, int | float) and 0 <= timeout_s < math.inf):
            raise InvalidError(f"timeout is {timeout!r}; give 0 or more seconds, a timedelta or None")
        if isinstance(jobs, str | Job):
            raise InvalidError(f"wait_all takes a list of jobs; for {jobs} alone, call wait")
        if not isinstance(jobs, Iterable):
            raise InvalidError(f"jobs is {jobs!r}; give a list of jobs")
        awaited = list(jobs)  # a generator may submit them
        with self._call():
            results = wait_for(list(map(self._job, awaited)), until, timeout_s)
        if late := [each for each in results if each.state not in GOALS[until]]:
            others = f" ({len(late):,} jobs are late)" if late[1:] else ""
            raise WaitTimeoutError(f"the time is up, and {late[0].message}{others}", results)
        return results

    def logs(self, job: Job | str, *, rank: int | None = None, tail: int | None = None) -> dict[str, str]:
        """Return each pod's output so far, or nothing if the job has not started.

        The keys are the prefixes that `vcsched logs` prints: "0", "1" and so on for a job from `submit`.
        """
        if min(rank or 0, tail or 0) < 0:
            raise InvalidError(f"rank is {rank} and tail is {tail}; neither may be negative")
        lines: dict[str, list[str]] = {}

        def write(source: str, line: str) -> None:
            lines.setdefault(source, []).append(f"{line}\n")

        with self._call(), connected() as cluster:
            if not read_output(cluster, job := self._job(job), Wanted(write, rank, tail), waits=False)[1]:
                raise NotFoundError(f"no log of {job} can be read; `explain` says how it has ended")
        return {source: "".join(each) for source, each in lines.items()}

    def cancel(self, job: Job | str, *, reason: str = "") -> None:
        """Delete a job with its pods and their logs, even if the job has already ended. Its timeline shows `reason`."""
        with self._call(), connected() as cluster:
            cancellation(reason)(cluster, _object_of(cluster, self._job(job)), {})

    def _job(self, job: Job | str) -> Job:
        if not isinstance(job, Job | str):
            raise UsageError(f"{job!r} is no job; give a Job or its name")
        kind, name = kind_and_name((str(job),))
        if isinstance(job, str):
            return Job(self.namespace, kind, name)
        return replace(job, namespace=checked_name(job.namespace, "namespace"), kind=kind)

    def _about(self, job: Job) -> Any:
        """Ask the scheduler about a job that is known to exist.

        Retry for up to `ARRIVAL_S`, because the scheduler may not have seen a new job yet, or may know only an earlier
        job with the same name.
        """

        def look() -> Any:
            answer = look_up(target_of(job), str(job), job.namespace, trial="", ended=True)
            if is_timeline(answer) and job.uid not in ("", answer["job"]["uid"]):
                raise NotFoundError(f"the scheduler does not know {job} in namespace {job.namespace}")
            return answer

        return poll(look, ARRIVAL_S, 0.2, despite=lambda error: isinstance(error, NotFoundError))

    def _call(self, **changes: Any) -> AbstractContextManager[None]:
        """Set up the connection for one call. Each call has its own copy, since threads may share the client."""
        return using(replace(self._connection, **changes))


def _object_of(cluster: Cluster, job: Job) -> Found:
    return same_job(job, find_one(cluster, served_kinds(cluster), job.kind, job.namespace, job.name))
