"""Checks whether the whole gang of a batch/v1 Job fits the ResourceQuotas of its namespace.

The check uses the Job's pod template, so it works before the pods exist.
"""

import copy

import msgspec

from vcsched.kube.keys import GROUP_MIN_MEMBER
from vcsched.kube.objects import PodSpec, ResourceQuota
from vcsched.kube.workloads import owners
from vcsched.kube.workloads.defaults import default_pod
from vcsched.kube.workloads.outline import Obj, count, mapping
from vcsched.model.gotext import parse_int
from vcsched.model.rules import quota


def missing_pods(job: Obj) -> int:
    """Return how many more pods a Job must create to reach its gang's minimum."""
    pods = owners.job(job).pod_sets[0]
    annotations = mapping(job, "spec.template.metadata.annotations") | mapping(job, "metadata.annotations")
    least = max(1, parse_int(annotations.get(GROUP_MIN_MEMBER, ""), 32) or pods.least)
    return max(0, min(least, pods.count) - count(job, "status.active", 0) - count(job, "status.succeeded", 0))


class QuotaRoom:
    """Checks batch/v1 Jobs against the ResourceQuotas and LimitRanges of a namespace.

    It also tracks how much quota is reserved for pods that do not exist yet.
    """

    def __init__(self, quotas: list[Obj], ranges: list[Obj]) -> None:
        self._quotas, self._ranges = msgspec.convert(quotas, list[ResourceQuota]), ranges
        self._promised: dict[str, quota.Amounts] = {}

    def obstacle(self, job: Obj) -> str:
        """Return a message that names a ResourceQuota with too little left for the pods that a Job has yet to create.

        Return "" if the pods fit all quotas.
        """
        (quotas, spec), pods = self._charged(job), missing_pods(job)
        return quota.too_small(quotas, spec, pods) or quota.shortfall(quotas, [spec], pods, self._promised)

    def promise(self, job: Obj) -> None:
        """Reserve quota for the pods that a Job has yet to create. Later calls of `obstacle` count that quota as used.

        Nothing is reserved if some quota is too small ever to hold the Job's gang.
        """
        (quotas, spec), pods = self._charged(job), missing_pods(job)
        if not quota.too_small(quotas, spec, pods + count(job, "status.active", 0)):
            for name in quotas:
                quota.add(self._promised.setdefault(name, {}), quota.pod_usage(spec), pods)

    def _charged(self, job: Obj) -> tuple[dict[str, ResourceQuota], PodSpec]:
        pod = {"metadata": {}, "spec": copy.deepcopy(mapping(job, "spec.template.spec"))}
        default_pod(pod, self._ranges)
        spec = msgspec.convert(pod["spec"], PodSpec)
        return quota.of_template(self._quotas, spec), spec
