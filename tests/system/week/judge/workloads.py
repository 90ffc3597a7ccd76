"""The gangs that Jobs, vcjobs and other owners of pods form, read from API objects."""

from collections import Counter, defaultdict
from typing import NamedTuple

from tests.system.week.judge.manifests import (
    Needs,
    annotations_of,
    condition_of,
    is_terminating,
    node_of,
    owner_of,
    requests_of,
)
from tests.system.week.objects import AFTER, AUTO_RESUME, MIN_MEMBER, VCJOB


class Gang(NamedTuple):
    """`missing` equal pods that must start together, beside the gang's pods on the nodes in `placed`."""

    name: str
    needs: Needs
    missing: int
    placed: tuple[str, ...] = ()

    @property
    def gpus(self):
        return self.missing * self.needs.gpus

    def __str__(self):
        wishes = [*self.needs.spec.get("nodeSelector", {}).values(), f"{self.needs.spec['priorityClassName']} priority"]
        return f"{self.name} ({self.missing} x {self.needs.gpus:g} GPUs; {', '.join(wishes)})"


def jobs_of(api):
    """Return the Jobs and vcjobs by UID."""
    jobs = *api.list("batch/v1", "Job").values(), *api.list(VCJOB, "Job").values()
    return {job["metadata"]["uid"]: job for job in jobs}


def minimum_of(job):
    """Return how many pods of a Job or vcjob must run together. Pods without such an owner, None, run alone."""
    if job is None:
        return 1
    if job["apiVersion"] == VCJOB:
        return job["spec"]["minAvailable"]
    size = job["spec"]["parallelism"] if job["spec"].get("completionMode") == "Indexed" else 1
    return int(annotations_of(job["spec"]["template"]).get(MIN_MEMBER, size))


def waiting_gangs(api, snapshot):
    """Return the gangs that only the scheduler keeps waiting, oldest first. A pod that runs alone is a gang of one.

    They have all their pods, or get them when they are admitted and their ResourceQuota allows that.
    """
    jobs, pods_by_owner, found = jobs_of(api), defaultdict(list), []
    for pod in snapshot.pods:
        pods_by_owner[owner_of(pod).get("uid")].append(pod)
    for uid, pods in pods_by_owner.items():
        pending = [pod for pod in pods if not node_of(pod)]
        placed = tuple(node_of(pod) for pod in pods if node_of(pod) and not is_terminating(pod))
        minimum = minimum_of(jobs.get(uid))
        if minimum == 1:
            found += [(pod, Gang(pod["metadata"]["name"], snapshot.needs_of(pod), 1)) for pod in pending]
        elif len(placed) < minimum <= len(placed) + len(pending):
            name, needs = jobs[uid]["metadata"]["name"], snapshot.needs_of(pending[0])
            found.append((jobs[uid], Gang(name, needs, minimum - len(placed), placed)))
    for uid, job in jobs.items():
        if uid not in pods_by_owner and _awaits_admission(job, jobs):
            template = (job["spec"]["tasks"][0] if job["apiVersion"] == VCJOB else job["spec"])["template"]
            needs = snapshot.needs_of(template, job["metadata"]["namespace"])
            if _is_within_quota(snapshot, gang := Gang(job["metadata"]["name"], needs, minimum_of(job))):
                found.append((job, gang))
    return [gang for _, gang in sorted(found, key=lambda each: each[0]["metadata"]["creationTimestamp"])]


def _awaits_admission(job, jobs):
    if job["apiVersion"] == VCJOB:
        return job.get("status", {}).get("state", {}).get("phase", "Pending") == "Pending"
    if not (job["spec"].get("suspend") and AUTO_RESUME in job["metadata"].get("labels", {})):
        return False
    earlier = (each for each in jobs.values() if each["metadata"]["name"] == annotations_of(job).get(AFTER))
    return all(condition_of(each, "Complete") for each in earlier)


def _is_within_quota(snapshot, gang):
    """A ResourceQuota limits the creation of pods, so pending pods count too."""
    namespace, used = gang.needs.namespace, Counter()
    for pod in snapshot.pods:
        if pod["metadata"]["namespace"] == namespace:
            used.update(requests_of(pod["spec"]))
    more = {resource: gang.missing * amount for resource, amount in gang.needs.amounts.items()}
    return not snapshot.exceeds_quota(namespace, used, more)
