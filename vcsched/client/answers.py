"""The results of `Client.jobs` and `Client.explain`, built from the answers of the scheduler and the history."""

from dataclasses import dataclass
from typing import override

from vcsched.client.explain import pod, podgroup, timeline
from vcsched.client.explain.lookup import is_timeline
from vcsched.client.workloads.identity import Job, recorded_job
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, items, mapping, text


@dataclass(frozen=True, slots=True)
class Status:
    """One row of `vcsched jobs`. `reason` is a code for why the job waits or how it ended, and `message` a sentence."""

    job: Job
    queue: str
    state: str
    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class Explanation:
    """The answer of `vcsched explain`.

    `helps` lists changes that would let the job start. `text` is the whole explanation, as the command prints it.
    """

    state: str
    reason: str
    message: str
    helps: tuple[str, ...]
    text: str

    @override
    def __str__(self) -> str:
        return self.text


def status_of(row: Obj) -> Status:
    """Convert one row of a job listing to a `Status`."""
    return Status(recorded_job(row), row["queue"], row["state"], *_why(row))


def explanation_of(answer: Obj) -> Explanation:
    """Build an `Explanation` from the scheduler's answer about a job or a pod, or from the history's timeline."""
    if is_timeline(answer):
        job, lines = answer["job"], list(timeline.lines(answer, False))
    elif "gang" in answer:
        job, lines = answer, podgroup.lines(answer)
    else:
        job, lines = mapping(answer, "group") | {"why": answer["why"]}, pod.lines(answer, False)
    helps = tuple(each["change"] for each in items(job, "helps.found"))
    state = text(job, "state") or text(answer, "status")
    return Explanation(state, *_why(job), helps, "\n".join(map(printable, lines)))


def _why(job: Obj) -> tuple[str, str]:
    if why := job.get("trouble") or job.get("why"):
        return why["stage"], why["sentence"]
    return text(job, "reason"), text(job, "message")
