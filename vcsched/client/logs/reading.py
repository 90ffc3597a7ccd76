"""Reads a job's output from where it is: its pods' logs, its volume, or the last lines in the history."""

import time
from collections.abc import Collection
from contextlib import suppress
from typing import NamedTuple

from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import Cluster
from vcsched.client.access.connection import current
from vcsched.client.errors import Error, NotFoundError, UsageError
from vcsched.client.logs import volume_reader
from vcsched.client.logs.finding import find_job
from vcsched.client.logs.gaps import has_lost_logs
from vcsched.client.logs.kept_output import Place, place_in
from vcsched.client.logs.progress import Progress
from vcsched.client.logs.streams import Logs, Write
from vcsched.client.notes import say
from vcsched.client.workloads.identity import Job, job_of, same_job
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at, items, text
from vcsched.model.job_state import RUNNING, STARTING


class Wanted(NamedTuple):
    """Which output to read. With `all_runs`, that of a running job's earlier runs is included."""

    write: Write
    rank: int | None = None
    tail: int | None = None
    follow: bool = False
    all_runs: bool = False


def read_output(cluster: Cluster, job: Job, wanted: Wanted, *, waits: bool = True) -> tuple[Progress | None, bool]:
    """Pass on a job's output. Return the job, or None if it is deleted, and whether anything could be read.

    Without `waits`, a job that has not started has no output. Raises `Error` or `ApiError`.
    """
    try:
        live = Progress(
            cluster.client, same_job(job, find_job(cluster, job.kind, job.namespace, job.name)), wanted.rank
        )
    except NotFoundError:
        if job.kind in ("", JOB.name) and _read_deleted(cluster, job, wanted):
            return None, True
        raise
    if wanted.all_runs and not live.is_submitted:
        raise UsageError(f"--all-runs is for the jobs of `submit`; Kubernetes keeps no other log of {live.found}")
    has_read = False
    if live.is_submitted and not wanted.follow:
        cluster.run(live.fetch(pauses=False))
        is_idle = live.state not in (RUNNING, STARTING)
        if wanted.all_runs or (is_idle and has_lost_logs(live)):
            job = job_of(live.found)
            if (place := live.place_of_output) and _read_volume(cluster, job, place, wanted):
                return live, True
            has_read = _read_last_lines(_recorded(job), wanted, {at(pod, "metadata.uid") for pod in live.pods})
    logs = Logs(live, wanted.write, follow=wanted.follow, tail=wanted.tail)
    return live, cluster.run(logs.print(waits=waits and not has_read)) or has_read


def _read_deleted(cluster: Cluster, job: Job, wanted: Wanted) -> bool:
    recorded = _recorded(job)
    job = Job(job.namespace, JOB.name, job.name, text(recorded, "uid"))
    if (place := place_in(text(recorded, "keptOutput"))) and _read_volume(cluster, job, place, wanted):
        return True
    return _read_last_lines(recorded, wanted, ())


def _recorded(job: Job) -> Obj:
    """Return what the history has of a job's output. `logs` must work without it, so it is asked only once."""
    current().deadline = time.monotonic()
    with suppress(Error):
        return dict(
            ask("/history/output", {"namespace": job.namespace, "kind": JOB.name, "name": job.name, "uid": job.uid})
        )
    return {}


def _read_volume(cluster: Cluster, job: Job, place: Place, wanted: Wanted) -> bool:
    try:
        volume_reader.read(cluster, job, place, wanted.write, wanted.rank, wanted.tail)
    except (Error, ApiError) as error:
        say(f"Warning: the kept output cannot be read: {error.message}")
        return False
    return True


def _read_last_lines(recorded: Obj, wanted: Wanted, present: Collection[str]) -> bool:
    """Pass on the last lines of the pods that are gone, and return whether there are any."""
    has_read = False
    for run in (each for each in items(recorded, "runs") if each["uid"] not in present):
        rank = run["pod"].rpartition("-")[0].rpartition("-")[2] if run.get("task") is None else str(run["task"])
        if wanted.rank is None or rank == str(wanted.rank):
            say(f"pod {run['pod']} was deleted; the history has its last lines")
            lines = run["lastLines"].removesuffix("\n").split("\n")
            for line in lines[max(0, len(lines) - wanted.tail) if wanted.tail is not None else 0 :]:
                wanted.write(rank, line.rstrip("\r").rpartition("\r")[2])
            has_read = True
    return has_read
