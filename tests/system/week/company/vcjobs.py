"""Submits vcjobs, which the real controller runs, and stands in for the garbage collector."""

from tests.system.week.clock import HOUR
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import VOLCANO
from tests.system.week.judge.manifests import owner_of
from tests.system.week.objects import VCJOB


class Vcjobs:
    """Completed vcjobs are deleted on the hour, like Jobs."""

    def __init__(self, api, clock, owned_pods, jobs):
        self._api, self._clock, self._owned_pods, self._jobs = api, clock, owned_pods, jobs
        api.watch(VCJOB, "Job", self._vcjob_changed)

    def submit(self, job):
        self._owned_pods.follow(self._api.create(manifests.vcjob(job)), job)

    def _vcjob_changed(self, old, new):
        if old and new and _phase(new) == "Completed" != _phase(old):
            self._clock.after(2 * HOUR - self._clock.now % HOUR, self._delete, new)

    def _delete(self, vcjob):
        self._api.delete(vcjob)
        for obj in *self._api.list(VOLCANO, "PodGroup").values(), *self._api.list("v1", "Pod").values():
            if owner_of(obj).get("uid") == vcjob["metadata"]["uid"]:
                self._api.delete(obj)
        self._jobs.pop(vcjob["metadata"]["name"]).state = "Deleted"


def _phase(vcjob):
    return vcjob.get("status", {}).get("state", {}).get("phase")
