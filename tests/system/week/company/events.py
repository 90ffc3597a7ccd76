"""Counts what has happened in the company, so that a run can show that it has met each kind of situation."""

from tests.system.week.judge.manifests import condition_of, is_terminating
from tests.system.week.objects import VCJOB

JOBS = "Jobs completed"
VCJOBS = "vcjobs completed"
RESUMED = "deferred Jobs resumed"
EMPTIED = "ReplicaSets replaced by a rolling update"
DRAINED = "pods drained for a maintenance"
KINDS = JOBS, VCJOBS, RESUMED, EMPTIED, DRAINED

_CHANGES = {
    JOBS: ("batch/v1", "Job", lambda job: condition_of(job, "Complete")),
    VCJOBS: (VCJOB, "Job", lambda job: job.get("status", {}).get("state", {}).get("phase") == "Completed"),
    RESUMED: ("batch/v1", "Job", lambda job: not job["spec"].get("suspend")),
    EMPTIED: ("apps/v1", "ReplicaSet", lambda replica_set: not replica_set["spec"]["replicas"]),
    DRAINED: ("v1", "Pod", lambda pod: is_terminating(pod) and _disruption(pod) == "EvictionByEvictionAPI"),
}
"""An event is a change of an object of this kind after which the test holds."""


def _disruption(pod):
    return condition_of(pod, "DisruptionTarget").get("reason")


def count_events(api, findings):
    """Add each future event to the topic "events" of the findings."""

    def watch(event, api_version, kind, holds):
        def changed(old, new):
            if old and new and holds(new) and not holds(old):
                findings.add("events", event)

        api.watch(api_version, kind, changed)

    for event, change in _CHANGES.items():
        watch(event, *change)
