"""Stores which dependencies of a job are met. The record survives a scheduler restart, and the deletion of the jobs
that were waited for.

The record is written to objects that the scheduler has permission to write anyway. Normally it is an annotation of the
job's PodGroup, which outlasts the pods. A derived gang has no PodGroup of its own, but uses any PodGroup that the
controller has generated for its pods. For a job without any PodGroup, the record is a condition on some of the pods.
"""

from typing import TYPE_CHECKING, Final

import msgspec

from vcsched.kube.generated_groups import generated_name
from vcsched.kube.keys import AFTER_PROGRESS
from vcsched.kube.link import Condition, PodGroupStatus, PodStatus, Wrote
from vcsched.kube.workloads.after import Progress
from vcsched.kube.workloads.references import scoped_uid
from vcsched.model import podflags

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Pod, PodGroup
    from vcsched.model.job import Job
    from vcsched.policies.dependencies.origins import Origin

_PODS: Final = 3  # how many pods get the condition
_MOST: Final = 100_000  # the deletion of an owner that is not watched goes unnoticed


class ProgressStore:
    """Loads and saves which of a job's dependencies are met, in a PodGroup annotation or a pod condition.

    It has two caches:

    - Each job's progress, keyed by the namespace and uid of the object that the user submitted.
    - The text last sent to each PodGroup or pod, keyed by that object's uid. An entry is dropped with its object.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self._known: dict[str, Progress] = {}
        self._sent: dict[str, str] = {}
        self._owners: dict[Job, str] = {}  # `Origin.uid` of the jobs whose owner is watched

    def forget(self, namespace: str, uid: str) -> None:
        self._known.pop(scoped_uid(namespace, uid), None)
        self._sent.pop(uid, None)

    def dropped(self, job: Job) -> None:
        """Note that a job is gone. If the job's owner was deleted earlier, forget the job's progress now."""
        if (uid := self._owners.pop(job, "")) and self._cache.derived.workloads.owner(job.namespace, uid) is None:
            self.forget(job.namespace, uid)

    def load(self, job: Job, origin: Origin) -> Progress:
        """Return the record of which dependencies of a job are met, from the cache or else from the job's PodGroup and
        pods.

        A stored record is ignored if it is unreadable, or was copied from another job.
        """
        key = scoped_uid(job.namespace, origin.uid)
        if self._cache.derived.workloads.owner(job.namespace, origin.uid) is not None:
            self._owners[job] = origin.uid
        if (progress := self._known.get(key)) is not None:
            return progress
        progress = self._known[key] = Progress(origin.uid)
        if len(self._known) > _MOST:
            del self._known[next(iter(self._known))]
        texts = {_on_pod(task.pod) for task in origin.tasks}
        texts |= {group.metadata.annotations.get(AFTER_PROGRESS, "") for group in self._groups(job, origin)}
        generated = self._cache.cluster_state.jobs.get(f"{job.namespace}/{generated_name(origin.uid)}")
        if generated is not None and generated.obj is not None:  # new pods do not name it yet
            texts.add(generated.obj.metadata.annotations.get(AFTER_PROGRESS, ""))
        progress.read(texts)
        progress.released = min(progress.released, self._cache.clock())
        return progress

    def save(self, job: Job, origin: Origin, progress: Progress) -> None:
        """Write a job's progress to its PodGroups, or else to some of its pods. Objects that are up to date are
        skipped.
        """
        if self._cache.options.is_silent:
            return
        outbox, groups = self._cache.outbox, self._groups(job, origin)
        text = msgspec.json.encode(progress, order="deterministic").decode()
        for group in groups:
            meta, news = group.metadata, {AFTER_PROGRESS: text}
            if number := self._number(job, meta.uid, meta.annotations.get(AFTER_PROGRESS, ""), text):
                status = job.status_sent or group.status  # this write may replace one that has not left yet
                said = tuple([each.type for each in job.conditions_sent])
                version = meta.resource_version
                outbox.send(PodGroupStatus(number, meta.namespace, meta.name, meta.uid, version, status, news, said))
        for task in [] if groups else origin.tasks[-_PODS:]:
            if number := self._number(job, task.uid, _on_pod(task.pod), text):
                condition = Condition(AFTER_PROGRESS, "True", "Recorded", text)
                outbox.send(PodStatus(number, task.namespace, task.name, task.uid, (condition,)))

    def _groups(self, job: Job, origin: Origin) -> list[PodGroup]:
        if job.derived is None:
            return [job.obj] if job.obj is not None else []
        keys = sorted({podflags.job_key(task.pod) for task in origin.tasks})
        return [group for key in keys if (group := self._cache.derived.unused.get(key)) is not None]

    def _number(self, job: Job, uid: str, shown: str, text: str) -> int:
        """Register a write of the progress `text` to the PodGroup or pod `uid`, and return the write's number in the
        outbox.

        Return 0 if no write is needed, because `text` was the last text sent to the object. If nothing has been sent
        yet, `text` is compared with `shown`, the text that the object has now.
        """
        if self._sent.get(uid, shown) == text:
            return 0
        self._sent[uid] = text
        return self._cache.outbox.number(self._written, (job, uid))

    def _written(self, about: tuple[Job, str], wrote: Wrote) -> None:
        job, uid = about
        if not wrote.ok and wrote.status not in (403, 404, 422):
            self._sent.pop(uid, None)
            if self._cache.cluster_state.jobs.get(job.key) is job:
                self._cache.accounting.touch(job)


def _on_pod(pod: Pod) -> str:
    return next((each.message for each in pod.status.conditions if each.type == AFTER_PROGRESS), "")
