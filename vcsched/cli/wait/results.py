"""Determines a job's state and exit code for `wait`, from its live objects or from its record in the history."""

from dataclasses import dataclass

from vcsched.cli.logs.by_pods import BY_PODS
from vcsched.cli.logs.progress import Progress
from vcsched.cli.past.times import moment
from vcsched.cli.workloads.finding import controller_of
from vcsched.cli.workloads.identity import Job, job_of, recorded_job
from vcsched.cli.workloads.pod_groups import GROUPS
from vcsched.cli.workloads.targets import KINDS
from vcsched.history.answers import CANCELLED, COMPLETED, ENDED, FAILED, PENDING, RUNNING, SUSPENDED, UNKNOWN
from vcsched.kube import keys
from vcsched.kube.workloads.kinds import STEPS
from vcsched.kube.workloads.outline import Obj, at, mapping, number_in, text

_STATES = {"completed": COMPLETED, "failed": FAILED, "was cancelled": CANCELLED, "was deleted": UNKNOWN}
"""Maps `Progress.end` to the state of a result.

A deleted job's state is unknown, because it may have ended in any way between the last poll and its deletion.
"""


@dataclass(frozen=True, slots=True)
class Result:
    """The state of a job when a wait is over.

    `exit_code` is:

    - 0 for a completed job;
    - for a failed job, the exit code of the pod that failed first;
    - None in any other state, or if no pod has reported an exit code.
    """

    job: Job
    state: str
    exit_code: int | None
    message: str

    @property
    def succeeded(self) -> bool:
        """Whether the job has completed."""
        return self.state == COMPLETED


def live_result(live: Progress) -> Result:
    """Return the result of a job as of its last fetch.

    As a side effect, this sets `live.end` for a PodGroup that has failed.
    """
    job = job_of(live.found._replace(obj=live.obj))
    if live.found.source in GROUPS and _has_failed_group(live):
        live.end = "failed"
    if live.end:
        state = _STATES[live.end]
        first = live.first_failures() if state == FAILED else []
        code = 0 if state == COMPLETED else (first[0].code or None) if first else None
        return Result(job, state, code, live.outcome()[1])
    if live.found.source.status_of(live.obj).state == SUSPENDED:
        return Result(job, SUSPENDED, None, f"{job} is suspended")
    return _unended(job, RUNNING if _has_started(live) else PENDING)


def failed_step(live: Progress) -> Result | None:
    """Return a Failed result if a job may be a workflow (`has_steps`) and one of its pods has failed, or else None."""
    if not (has_steps(live) and (first := live.first_failures())):
        return None
    job = job_of(live.found)
    return Result(job, FAILED, first[0].code or None, f"{job} failed: {live.blame(first)}")


def has_steps(live: Progress) -> bool:
    """Return whether a job may be a workflow whose result must be judged from its pods, which are its steps.

    That is so if the job's kind is unknown. It is also so for a known kind of workflow that was found only through its
    pods, as when the user may not read the workflow itself.
    """
    kind = job_of(live.found).kind
    if any(kind == each.name for each in STEPS):
        return live.found.source.family == BY_PODS
    return kind not in KINDS and all(kind != each.name for each in GROUPS)


def recorded_result(record: Obj) -> Result:
    """Return the state of a job of the history."""
    job, state = recorded_job(record), record["state"]
    if state not in ENDED:
        return _unended(job, state)
    code = 0 if state == COMPLETED else (record["exitCode"] or None) if state == FAILED else None
    how = {COMPLETED: "completed", FAILED: "failed", CANCELLED: "was cancelled"}.get(state, "disappeared")
    message = ": ".join(filter(None, (f"{job} {how} at {moment(record['ended'])}", record["message"])))
    return Result(job, state, code, message)


def _unended(job: Job, state: str) -> Result:
    return Result(job, state, None, f"{job} is {state.lower()}")


def _has_started(live: Progress) -> bool:
    """Return whether a job has started: at least its minimum number of pods is running.

    If the job states no minimum, every pod that has a node must be running.
    """
    pods = [pod for pod in live.pods if at(pod, "spec.nodeName") and not at(pod, "metadata.deletionTimestamp")]
    phases = [text(pod, "status.phase") for pod in pods]
    if "Running" not in phases:
        return False
    stated = number_in(mapping(pods[0], "metadata.annotations").get(keys.GROUP_MIN_MEMBER))
    if stated and not live.is_array:
        return phases.count("Running") + phases.count("Succeeded") >= stated
    return live.is_array or "Pending" not in phases


def _has_failed_group(live: Progress) -> bool:
    """Return whether all pods of a PodGroup have ended, and at least one has failed.

    The PodGroup's own status does not show that: Volcano's says Completed, and other kinds have no such phase.
    """
    phases = {text(pod, "status.phase") for pod in live.pods}
    is_final = live.end == "completed" or not (live.end or any(map(controller_of, live.pods)))
    return is_final and "Failed" in phases and phases <= {"Succeeded", "Failed"} and not live.found.source.label
