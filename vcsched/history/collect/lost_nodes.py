"""Records what happens to a job's pods on nodes that are not ready, where no kubelet may report the pods' end."""

from collections.abc import Collection

from vcsched.history.answers import ENDED, Entry
from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.collect.jobs import add_note
from vcsched.history.collect.objects import seconds
from vcsched.history.collect.pods import TrackedPod
from vcsched.history.records import DELETED, JobRecord, RunRecord
from vcsched.kube import keys
from vcsched.kube.workloads.defaults import TOLERATION_S
from vcsched.model.waiting.recovery import IF_HARMLESS, after_toleration, with_deletion
from vcsched.model.work import unix_time


def follow(job: JobRecord, pods: Collection[TrackedPod], known: Catalogue, now: float) -> list[RunRecord]:
    """Add an entry to a job's timeline for each node that runs one of its pods and is not ready.

    If the job has ended or was deleted, also record the pods on those nodes as ended. Return the `RunRecord`s of the
    pods that this call has recorded as ended.
    """
    if not known.down_nodes:
        return []
    summary, ended = known.summary(job.progress.owner), []
    stranded = [(pod, pod.run) for pod in pods if pod.run and pod.is_running and pod.run.node in known.down_nodes]
    is_abandoned = summary is None and all(pod.is_leaving for pod in pods)
    for pod, run in stranded:
        since = min(now, max(run.started, seconds(known.down_nodes[run.node].last_transition_time, 0.0)))
        subject = f"node {run.node} is not ready"
        if not any(note.at >= since and note.message.startswith(subject) for note in job.notes):
            message = f"{subject}; {_remedy(pod)}"
            add_note(job, Entry(at=since, what="waiting", reason=keys.REASON_NODE_NOT_READY, message=message))
        if is_abandoned or (summary is not None and summary.state in ENDED):
            stated = unix_time(summary.ended) if summary is not None else 0.0
            pod.lose(since)
            pod.end(max(since, min(now, stated or now)), DELETED)
            ended.append(run)
    return ended


def _remedy(pod: TrackedPod) -> str:
    taint = f"once the machine is off, an administrator can taint it with {keys.TAINT_OUT_OF_SERVICE}"
    if not pod.is_safe_to_delete:
        remedy = f"{IF_HARMLESS}, annotate its pods {keys.SAFE_TO_FORCE_DELETE}=true with --overwrite; or, {taint}"
        return with_deletion(remedy, pod.tolerated_s) if pod.tolerated_s > TOLERATION_S else remedy
    if pod.tolerated_s > TOLERATION_S:
        return after_toleration(pod.tolerated_s)
    return f"the scheduler force-deletes its pods if it stays unreachable; otherwise, {taint}"
