"""Finds the pods that made a job fail, and the last lines of their logs, for `explain`.

If several pods fail in the same second, their logs can show which failed first. The scheduler and the history cannot
read logs, so this module reads them with the user's permissions, and corrects which pod the answer blames.
"""

from contextlib import suppress

import click

from vcsched.cli.common.log_lines import echo
from vcsched.client.access.cluster import Cluster, connected
from vcsched.client.errors import Error
from vcsched.client.logs.progress import Progress, crashed_container, start_error
from vcsched.client.notes import say
from vcsched.client.workloads.finding import find_one, served_kinds
from vcsched.kube.http.errors import ApiError
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, at
from vcsched.kube.workloads.status import FAILED

LINES = 15
MOST_PODS = 3
"""The most pods whose last lines are shown when several failed together."""


class FailedJob:
    """A job that has failed or is failing, as the API server has it now."""

    def __init__(self, cluster: Cluster, job: Progress) -> None:
        self._job, self._first = job, job.first_failures()
        self._pods = {pod["metadata"]["name"]: pod for pod in job.pods}
        self._has_failed = job.end == "failed" or job.found.source.status_of(job.obj).state == FAILED  # pods may run
        self._deleted = ""  # a pod that an answer blames
        self._failed_tasks = job.failed_tasks()  # "" if an answer lists them
        self._logs = {
            end.pod: self._read(cluster, job.pod_of(end)) for end in self._first[:MOST_PODS] if self._has_failed
        }

    def restate(self, part: Obj, field: str) -> None:
        """Correct the sentence `part[field]` in place, so that it names the pods whose logs show they failed first.

        `part` is the `trouble` in the scheduler's answer about a job, or the last entry of the job's timeline. The
        sentence stays unchanged if it names a pod that is gone or has not failed.
        """
        if self._failed_tasks in part.get(field, "").split("; "):
            self._failed_tasks = ""
        if not (blamed := part.get("failedPods")) or not self._first:
            return
        self._deleted = next((name for name in blamed if name not in self._pods), "")
        is_same = len(blamed) == 1 and blamed == [end.pod for end in self._first]
        if self._deleted or is_same or at(self._pods[blamed[0]], "status.phase") != "Failed":
            return
        part[field] = part["beforeFailure"] + self._job.blame(self._first)
        if "pod" in part:
            part["pod"] = self._first[0].pod

    def show_last_lines(self) -> None:
        """Print the last log lines of the pods that failed first.

        For a job that is still being retried, print only start errors.
        """
        if self._failed_tasks:
            click.echo(self._failed_tasks)
        if self._has_failed and (self._deleted or not self._first):
            lack = (
                f"pod {self._deleted} was deleted with its log"
                if self._first
                else "no failed pod is left, so there is no log"
            )
            say("; ".join(filter(None, (lack, self._job.kept_output()))))
        for end in self._first[:MOST_PODS]:
            which, log = self._job.called(pod := self._pods[end.pod]), self._logs.get(end.pod)
            if cause := start_error(crashed_container(pod)):
                click.echo(printable(f"{which} could not start: {cause}"))
            elif isinstance(log, ApiError):
                say(f"Warning: the log of {which} cannot be read: {log.message}")
            elif log is not None:
                click.echo(printable(f"last lines of {which}:" if log else f"{which} printed nothing"))
                for line in log.decode(errors="replace").removesuffix("\n").split("\n") if log else ():
                    echo("  ", line.rstrip("\r").rpartition("\r")[2])

    def _read(self, cluster: Cluster, pod: Obj) -> bytes | ApiError:
        query = {"container": crashed_container(pod).get("name", ""), "tailLines": str(LINES)}
        try:
            return cluster.run(cluster.client.get(self._job.log_path(pod), query))
        except ApiError as error:
            return error


def read_failed_job(kind: str, namespace: str, name: str, uid: str) -> FailedJob | None:
    """Read a failed job with its pods and logs from the API server.

    Return None if the job is gone or cannot be read, or if `uid` is given and the job of that name has another uid.
    """
    with suppress(Error), connected() as cluster:
        job = Progress(cluster.client, find_one(cluster, served_kinds(cluster), kind.lower(), namespace, name))
        cluster.run(job.fetch())
        if uid in ("", job.obj["metadata"]["uid"]):
            if job.end != "failed":  # else `fetch` has done it
                cluster.run(job.compare_logs())
            return FailedJob(cluster, job)
    return None
