"""Determines a job's state and exit code for `wait`, from its live objects or from its record in the history."""

from dataclasses import dataclass

from vcsched.client.logs.by_pods import BY_PODS
from vcsched.client.logs.progress import Progress
from vcsched.client.text.times import moment
from vcsched.client.workloads.identity import Job, job_of, recorded_job
from vcsched.client.workloads.pod_groups import GROUPS
from vcsched.client.workloads.targets import KINDS
from vcsched.kube.workloads.kinds import STEPS
from vcsched.kube.workloads.outline import Obj
from vcsched.model.job_state import CANCELLED, COMPLETED, ENDED, FAILED, PODS_SUCCEEDED, RUNNING, STARTING, UNKNOWN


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


def live_result(live: Progress, goal: str) -> Result:
    """Return the result of a job as of its last fetch.

    For the goal "start", a job that is neither a gang nor an array needs all its pods that have a node to run.
    """
    job, state = job_of(live.found._replace(obj=live.obj)), live.state
    if goal == "start" and state == RUNNING and live.facts.starting and live.facts.minimum <= 1 and not live.is_array:
        state = STARTING
    if state not in ENDED:
        return _unended(job, state)
    first = live.first_failures() if state == FAILED else []
    code = 0 if state == COMPLETED else (first[0].code or None) if first else None
    return Result(job, state, code, live.outcome()[1])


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
    if record.get("reason") == PODS_SUCCEEDED:
        return Result(job, UNKNOWN, None, f"the pods of {job} have succeeded so far, but its own result cannot be read")
    code = 0 if state == COMPLETED else (record["exitCode"] or None) if state == FAILED else None
    how = {COMPLETED: "completed", FAILED: "failed", CANCELLED: "was cancelled"}.get(state, "disappeared")
    if state == CANCELLED and how in record["message"]:  # which then says by whom and why
        how = "ended"
    message = ": ".join(filter(None, (f"{job} {how} at {moment(record['ended'])}", record["message"])))
    return Result(job, state, code, message)


def _unended(job: Job, state: str) -> Result:
    return Result(job, state, None, f"{job} is {state.lower()}")
