"""Gives the kubelets and the judge a `Job` for the pods of vcjobs, ReplicaSets and StatefulSets."""

from dataclasses import replace

from tests.system.week.judge.manifests import has_ended, owner_of
from tests.system.week.objects import Pod


class OwnedPods:
    """`pods` has those pods by UID until they have ended. A replica is a job of its own, which ends with its pod."""

    def __init__(self, api, jobs):
        self.pods = {}
        self._jobs, self._by_owner, self._pod_watchers = jobs, {}, []
        api.watch("v1", "Pod", self._pod_changed)

    def follow(self, owner, job):
        """Count the future pods of an API object for a job, or for a copy of it if they are replicas."""
        self._by_owner[owner["metadata"]["uid"]] = job
        job.uid, job.tasks = owner["metadata"]["uid"], [job]
        if job.kind != "ReplicaSet":
            self._jobs[job.name] = job

    def watch_pods(self, watcher):
        """Call `watcher(pod, previous version)` after each change of such a pod."""
        self._pod_watchers.append(watcher)

    def _pod_changed(self, old, new):
        uid = (new or old)["metadata"]["uid"]
        if old is None and (job := self._by_owner.get(owner_of(new).get("uid"))):
            self._add(job, new)
        elif pod := self.pods.get(uid):
            pod.obj = new or old
            if new is None or has_ended(new):
                self._remove(pod)
            for watcher in self._pod_watchers:
                watcher(pod, old)

    def _add(self, job, obj):
        if job.kind == "ReplicaSet":
            job = self._jobs[obj["metadata"]["name"]] = replace(job, name=obj["metadata"]["name"], pods=[])
            job.tasks = [job]
        self.pods[obj["metadata"]["uid"]] = pod = Pod(job, len(job.pods), obj)
        job.pods.append(pod)

    def _remove(self, pod):
        job = pod.job
        del self.pods[pod.obj["metadata"]["uid"]]
        job.pods.remove(pod)
        if job.kind == "ReplicaSet":
            job.state = "Deleted"
            del self._jobs[job.name]
        elif pod.phase == "Succeeded":
            job.state = "Complete"
