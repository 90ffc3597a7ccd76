"""Finds the explanation of an object: in the scheduler, or for a job that has ended in the history."""

from contextlib import suppress
from typing import Any

from vcsched.client.access.asking import ask
from vcsched.client.errors import Error, NotAllowedError, NotFoundError, NotReadyError
from vcsched.client.explain.timeline import find_timeline
from vcsched.client.workloads.targets import Target, answer_about

_ENDED = ("Failed", "Completed", "Cancelled")


def look_up(about: Target, word: str, namespace: str, *, trial: str, ended: bool) -> Any:
    """Return the scheduler's explanation of an object, or the history's timeline for a job that the scheduler lacks.

    - `word`: the object's name as the user typed it.
    - `trial`: an id under which the caller will poll for the advice on what would let the job start. If it is "", the
      request waits until that advice is complete.
    - `ended`: return the timeline for any job that has ended, even if the scheduler still knows the job.
    """
    try:
        answer = answer_about(lambda each: _about(each, trial), about, word, namespace)
    except (NotFoundError, NotAllowedError) as unknown:
        try:
            return find_timeline(about, namespace)
        except NotReadyError as error:
            raise NotReadyError(f"{unknown.message}; it may have ended, but {error.message}") from None
        except Error:
            raise unknown from None
    job, is_whole = job_in(answer, about)
    if is_whole and job.get("state") in _ENDED and ended:
        with suppress(Error):
            timeline = find_timeline(Target("job", job["name"], job["kind"]), namespace)
            if timeline["job"]["state"] in _ENDED:  # the history may lag behind, but only it reads a vcjob's phase
                return timeline
    return answer


def is_timeline(answer: Any) -> bool:
    """Return whether an answer of `look_up` is a timeline from the history."""
    return "job" in answer


def job_in(answer: Any, about: Target) -> tuple[Any, bool]:
    """Return the job's description from the scheduler's answer, and whether the user asked about the whole job.

    The second value is False if `about` is one pod of a larger job.
    """
    job = (answer.get("group") or {}) if about.kind == "pod" else answer
    return job, about.kind != "pod" or job.get("kind") == "Pod"


def _about(about: Target, trial: str) -> Any:
    """Ask the scheduler to explain an object.

    A name without a kind is tried as a PodGroup and then as a job, as in `when`.
    """
    query = {"key": about.key, "owner": about.owner, "helps": "yes", "trial": trial}
    try:
        return ask("/explain", {"kind": about.kind or "podgroup", **query})
    except NotFoundError:
        if about.kind:
            raise
    return ask("/explain", {"kind": "job", **query})
