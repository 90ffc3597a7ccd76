"""Detects that a job has moved to another queue.

A move is usually an edit of a workload, PodGroup or namespace, which causes no event for the job's pods.
"""

from collections.abc import Mapping

from msgspec.structs import replace

from vcsched.history.answers import ENDED
from vcsched.history.collect import identity
from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.collect.pods import TrackedPod
from vcsched.history.records import JobRecord
from vcsched.kube.keys import GROUP_NAME, QUEUE_NAME
from vcsched.kube.objects import Object, Pod, PodGroup


class Moves:
    """Finds the new queue of jobs after a workload, PodGroup or namespace was edited.

    A job's queue is computed from a pod and the pod's owners. For that purpose, this class keeps one pod of each
    unfinished job as a sample.
    """

    def __init__(self) -> None:
        self.stale: set[str] = set()  # the keys of jobs that may have moved
        self._samples: dict[str, Pod] = {}
        self._groupless: set[str] = set()  # jobs whose pods name a group that is not known yet

    def note_pod(self, key: str, pod: Pod, members: Mapping[str, TrackedPod]) -> None:
        """Keep a waiting or running pod as the sample from which the queue of the job `key` is computed.

        If any pod of a gang names a queue, that queue applies to the whole gang. So a pod that names a queue is
        preferred as the sample. `members` has the job's pods by uid.
        """
        old = self._samples.get(key)
        if old is None or _names(old) != _names(pod):
            self.stale.add(key)
        is_peer = old is not None and pod.metadata.uid != old.metadata.uid and old.metadata.uid in members
        if _named_queue(pod) or not (is_peer and _named_queue(self._samples[key])):
            self._samples[key] = pod

    def note_edits(self, objects: list[Object], known: Catalogue) -> None:
        """Mark the jobs whose queue may be affected by the changed `objects`.

        Call this before the objects are added to `known`.
        """
        namespaces = set()
        for obj in objects:
            if (old := known.by_uid.get(obj.metadata.uid)) is None:
                self.stale |= self._groupless
                self._groupless.clear()
            elif _named_queue(old) != _named_queue(obj):
                namespaces.add(obj.metadata.namespace or obj.metadata.name)
        if namespaces:
            self.stale.update(key for key, pod in self._samples.items() if pod.metadata.namespace in namespaces)

    def note_open_queues(self) -> None:
        """Mark every job's queue for recomputation, because every namespace may now use every queue.

        A job that was not allowed to move to a restricted queue may now be in that queue.
        """
        self.stale.update(self._samples)

    def take_queue(self, key: str, job: JobRecord, members: Mapping[str, TrackedPod], known: Catalogue) -> str | None:
        """Recompute and return the queue of the job `key` if the job is in `stale`, and remove it from that set.

        Return None if the job is not in `stale`, has ended, or has lost its owner or PodGroup.
        """
        owner = job.progress.owner
        if key not in self.stale:
            return None
        self.stale.remove(key)
        is_over = job.state in ENDED or all(pod.is_leaving for pod in members.values())
        if is_over or (owner and owner not in known.by_uid):
            return None
        pod = self._samples[key]
        unbound = replace(pod, spec=replace(pod.spec, node_name=""))  # only then does it need its group
        if (found := identity.of_pod(known, unbound)) is None:
            self._groupless.add(key)
            return None
        return found.queue

    def forget(self, key: str) -> None:
        self._samples.pop(key, None)
        self.stale.discard(key)
        self._groupless.discard(key)


def _named_queue(obj: Object) -> str:
    return obj.spec.queue if isinstance(obj, PodGroup) else obj.metadata.annotations.get(QUEUE_NAME, "")


def _names(pod: Pod) -> tuple[str, str]:
    return _named_queue(pod), pod.metadata.annotations.get(GROUP_NAME, "")
