"""Brings a job's record up to date from its pods and its owner: queue, size, state, end and waiting reasons."""

from collections.abc import Collection

from vcsched.history.answers import Entry, Role
from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.collect.facts import facts_of
from vcsched.history.collect.pods import TrackedPod, as_text
from vcsched.history.records import EVICTED, OPEN, JobRecord, ending_text
from vcsched.kube import keys
from vcsched.kube.objects import PodCondition, PodGroup, PodGroupCondition
from vcsched.kube.objects.workload import Summary
from vcsched.kube.workloads.failures import failures_text
from vcsched.kube.workloads.status import DEADLINE, STOP_MESSAGES
from vcsched.kube.workloads.summary import cancellation_in
from vcsched.model.amounts.resources import quantities
from vcsched.model.job_state import (
    ACTIVE,
    CANCELLED,
    COMPLETED,
    ENDED,
    FAILED,
    PENDING,
    PODS_SUCCEEDED,
    SUSPENDED,
    UNKNOWN,
    Facts,
    state_from,
)
from vcsched.model.waiting.condition_text import DASH, is_news
from vcsched.model.work import unix_time

FIRST_NOTES, LAST_NOTES = 10, 20
_ENDINGS = {CANCELLED: "it was deleted or stopped", UNKNOWN: "it disappeared during a gap in the history"}
AFTER_STOP_S = 120.0
"""How long a job's pods may keep ending after a queue's rule, such as a time limit, has stopped the job.

If a pod ends later than this, the job is taken to have run again, and is no longer recorded as stopped.
"""


def refresh(job: JobRecord, pods: Collection[TrackedPod], known: Catalogue, now: float, gap: float | None) -> None:
    """Recompute a job's record from its pods and from the workload that owns them.

    `gap` is normally None. While the history catches up after an outage, it is the time at which the outage began.
    """
    summary, progress = known.summary(job.progress.owner), job.progress
    if known.restrictions:
        _follow_queue(job, pods)
    if summary is None and progress.owner and job.state in ENDED:
        return
    if summary is not None:
        progress.exit_code, progress.cancellation = summary.exit_code, summary.cancellation
    _measure(job, pods, known)
    group = next((obj for uid in progress.anchors if isinstance(obj := known.by_uid[uid], PodGroup)), None)
    if not progress.owner:
        noted = cancellation_in(group.metadata.annotations) if group is not None else ""
        progress.cancellation = noted or next((pod.cancellation for pod in pods), "") or progress.cancellation
    facts = facts_of(job, pods, known, group, after_gap=bool(gap))
    state = state_from(facts)
    if _was_stopped(job, state, summary):
        _end(job, FAILED, summary or Summary(), now)
        job.reason, job.message, job.exit_code = progress.stop_reason, STOP_MESSAGES[progress.stop_reason], None
    elif _has_only_pods_succeeded(job, state, facts, known):
        _end(job, state, summary or Summary(), now)
        job.reason, job.message = PODS_SUCCEEDED, "its pods have succeeded"
    elif state in (CANCELLED, UNKNOWN) and not facts.reported:
        if job.state not in ENDED:
            _end_by_removal(job, state, now, gap, has_last_pod=not progress.owner and bool(progress.last_reason))
    elif state in ENDED:
        _end(job, state, summary or Summary(), now)
    else:
        if state == SUSPENDED != job.state:
            add_note(job, Entry(at=int(now), what="suspended"))
        job.state, job.ended, job.reason, job.message, job.exit_code = state, OPEN, "", "", None
        if state == PENDING:
            _wait(job, pods, group, now)
        _note_images(job, pods, now)


def _follow_queue(job: JobRecord, pods: Collection[TrackedPod]) -> None:
    """Set a job's queue to the queue that the scheduler recorded on the job's last pod.

    Pods that ended earlier may still name a queue that the job has since left.
    """
    recorded = [(pod.run.ended, pod.run.started, pod.queue) for pod in pods if pod.run and pod.queue is not None]
    if recorded:
        job.progress.is_queue_provisional = False
        ended, _, queue = max(recorded)
        if ended >= job.progress.last_end:
            job.queue = as_text(queue)


def _has_only_pods_succeeded(job: JobRecord, state: str, facts: Facts, known: Catalogue) -> bool:
    """Return whether a job's pods have succeeded, and are steps of an owner that was never seen to complete."""
    if state == UNKNOWN:
        return job.progress.is_owner_unknown and (job.reason == PODS_SUCCEEDED or not facts.is_final)
    if state != COMPLETED or facts.reported:
        return False
    if not job.progress.steps_of or (job.state == COMPLETED and not job.reason):
        return False
    workflow = known.summary(job.progress.steps_of)
    return workflow is None or workflow.state != COMPLETED


def _end_by_removal(job: JobRecord, state: str, now: float, gap: float | None, *, has_last_pod: bool) -> None:
    """Record the end of a job that was removed before it ended. With `has_last_pod`, it has ended with that pod."""
    progress = job.progress
    _end(job, state, Summary(), now)
    if state == CANCELLED and progress.cancellation:
        job.message = f"it was cancelled{as_text(progress.cancellation)}"
    if not has_last_pod:
        job.ended = max(job.submitted, progress.last_end, gap or now)
    if (code := progress.exit_code) is not None:
        job.state, job.exit_code = FAILED if code else COMPLETED, code
        job.reason, job.message = ("Error", f"its shell ended with exit code {code}") if code else ("", "")


def _was_stopped(job: JobRecord, state: str, summary: Summary | None) -> bool:
    """Return whether a job was ended by a rule of its queue, such as a time limit.

    `state` is what the job's objects show. It does not reveal the cause, since a job that was ended in this way can
    look suspended, cancelled or deleted.
    """
    progress = job.progress
    if not progress.stop_reason or state in (PENDING, *ACTIVE) or (summary is not None and state == COMPLETED):
        return False
    return progress.last_end <= progress.stopped + AFTER_STOP_S


def _end(job: JobRecord, state: str, summary: Summary, now: float) -> None:
    progress = job.progress
    stated = max(min(now, unix_time(summary.ended)), progress.last_end)
    job.state, job.ended = state, max(job.submitted, stated or min(now, job.ended))
    job.reason, job.message, job.exit_code = "", _ENDINGS.get(state, ""), 0 if state == COMPLETED else None
    if state == CANCELLED and summary.message:
        job.message = f"it was stopped: {as_text(summary.message)}"
    if state == FAILED:
        _blame(job, summary)
    job.message = ending_text(summary.progress, job.message)


def _blame(job: JobRecord, summary: Summary) -> None:
    progress = job.progress
    if summary.reason == DEADLINE:
        job.reason, job.message = DEADLINE, STOP_MESSAGES[DEADLINE]
    elif first := progress.first_failures():
        job.reason, job.exit_code, job.message = first[0].reason, first[0].code, failures_text(first)
    elif EVICTED in (progress.last_reason, progress.driver_reason):
        job.reason, job.message = EVICTED, "it was evicted and not restarted"
    else:
        job.reason, job.message = as_text(summary.reason), as_text(summary.message)


def _wait(job: JobRecord, pods: Collection[TrackedPod], group: PodGroup | None, now: float) -> None:
    """Record why a pending job waits.

    Add a timeline entry if the scheduler's reason has changed, unless only the numbers in the reason differ.
    """
    said: PodCondition | PodGroupCondition | None = next((pod.why for pod in pods if pod.is_waiting and pod.why), None)
    if not pods and group is not None:
        wanted = keys.REASON_UNSCHEDULABLE, "True"
        said = next((each for each in group.status.conditions if (each.type, each.status) == wanted), None)
    if said is None:
        return
    job.reason, job.message = keys.REASON_UNSCHEDULABLE, as_text(said.message.split(DASH, 1)[-1])
    last = job.notes[-1] if job.notes else None
    if last is None or last.at <= job.progress.last_start < int(now) or is_news(last.message, job.message):
        add_note(job, Entry(at=int(now), what="waiting", reason=job.reason, message=job.message))


def _note_images(job: JobRecord, pods: Collection[TrackedPod], now: float) -> None:
    """Add an entry to a job's timeline for each image that its pods cannot pull, once for each image."""
    for image in sorted({pod.missing_image for pod in pods} - {""}):
        message = f"the image {image} cannot be pulled"
        if all(note.message != message for note in job.notes):
            # The time is not rounded down, so that the entry sorts after a start in the same second.
            add_note(job, Entry(at=now, what="waiting", reason="ErrImagePull", message=message))


def add_note(job: JobRecord, entry: Entry) -> None:
    """Append an entry to a job's timeline, keeping only the first `FIRST_NOTES` and the last `LAST_NOTES`.

    The entry is later sorted by time among pod starts and evictions, whose timestamps are in whole seconds.
    """
    notes = [*job.notes, entry]
    job.notes = notes[:FIRST_NOTES] + notes[FIRST_NOTES:][-LAST_NOTES:]


def _measure(job: JobRecord, pods: Collection[TrackedPod], known: Catalogue) -> None:
    """Update a job's recorded size and roles. Both describe the largest set of pods that the job had at one time."""
    pods = [pod for pod in pods if not pod.is_helper] or pods
    counted = [pod for pod in pods if not pod.is_leaving]
    if not job.roles and len(counted) < job.min_member:  # they ended before they were seen, and some may be retries
        workload = known.workloads.by_uid.get(job.progress.owner)
        counted = list(pods)[: workload.size or None if workload is not None else None]
    if (size := (len(counted), sum(pod.gpus for pod in counted))) <= (job.pods, job.gpus):
        return
    job.pods, job.gpus = size
    job.cpus = sum(pod.request.get(keys.CPU, 0.0) for pod in counted) / 1000
    roles: dict[object, Role] = {}
    for pod in counted:
        if (key := (pod.role, *pod.request.items())) not in roles:
            requests = quantities({name: amount for name, amount in pod.request.items() if name != keys.PODS})
            roles[key] = Role(name=pod.role, pods=0, requests=requests, node_selector=pod.node_selector)
        roles[key].pods += 1
    job.roles = list(roles.values())
