"""The week's Job controller, for Jobs that start suspended or whose pods a quota refuses."""

from tests.system.week.clock import MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.job_controller import JobController
from tests.system.week.company.quotas import is_admitted


class CompanyJobController(JobController):
    """vcsched's own controller resumes a deferred Job. A refused pod is tried again each minute."""

    def __init__(self, api, clock):
        super().__init__(api, clock)
        self._refused = set()
        api.watch("batch/v1", "Job", self._job_changed)

    def submit(self, tasks):
        if not tasks[0].is_deferred:
            super().submit(tasks)
            return
        (job,) = tasks
        obj = self._api.create(manifests.indexed_job(job))
        self._api.set_status(obj, {"Suspended": "True"})
        self.jobs[job.name], job.uid, job.tasks, job.state = job, obj["metadata"]["uid"], tasks, "Suspended"

    def _job_changed(self, old, new):
        if old and new and old["spec"].get("suspend") and not new["spec"].get("suspend"):
            self.resume(self.jobs[new["metadata"]["name"]])

    def _create_pods(self, job):
        if not is_admitted(super()._create_pods, job) and job not in self._refused:
            self._refused.add(job)
            self._clock.after(MINUTE, self._retry, job)

    def _retry(self, job):
        self._refused.remove(job)
        self._create_pods(job)
