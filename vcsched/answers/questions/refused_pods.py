"""Completes the answers about a batch/v1 Job without pods: what the Job requests, and which ResourceQuota refuses its
pods.

The scheduler keeps no pod templates of Jobs, and has no permission to read the Events that report a refusal. So the Job
and the quotas of its namespace are read when the question is asked, outside the session thread. If that fails, the
answer stays as it is.
"""

import asyncio
import re
import time
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from vcsched.answers.questions.schema import AboutPodGroup, AboutQueue, Reason, Trouble, Waiting
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Pod, ResourceQuota
from vcsched.kube.workloads.defaults import default_pod
from vcsched.kube.workloads.outline import Obj, at, items, mapping, text
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.requests import pod_request
from vcsched.model.rules.quota import applies, shortfall, shortfall_amounts, traits_of
from vcsched.model.waiting.codes import NO_PODS, QUOTA

if TYPE_CHECKING:
    from vcsched.answers.questions.failure_policy import Read

MOST_JOBS = 50
"""The most Jobs that are read from the API server for one answer."""
_READ_S = 3.0
_KEY = re.compile(r"(?P<namespace>[^/]+)/job:(?P<name>[^:]+):(?P<uid>[^:]+)")  # as `podless` writes it
_ROWS = {"listing": "jobs", "waiting": "first", "jobs": "jobs"}


async def with_refused_pods(read: Read, question: str, answer: Any) -> Any:
    """Add the requests and quota refusals of Jobs without pods to an answer.

    This applies to the questions "explain", "waiting", "when", "listing" and "jobs". Other answers are unchanged.
    """
    if isinstance(answer, AboutPodGroup) and answer.trouble is not None and answer.trouble.stage == NO_PODS:
        return await asyncio.to_thread(_Reader(read).of_group, answer)
    if isinstance(answer, AboutQueue) and any(map(_waits_for_pods, answer.waiting.first)):
        return await asyncio.to_thread(_Reader(read).of_queue, answer)
    if isinstance(answer, dict):
        if question == "when" and _has_no_pods(answer):
            return await asyncio.to_thread(_Reader(read).of_row, answer)
        if (field := _ROWS.get(question)) and any(map(_has_no_pods, answer[field])):
            rows = await asyncio.to_thread(_Reader(read).of_rows, answer[field], answer.get("resource", ""))
            return answer | {field: rows}
    return answer


def _has_no_pods(row: Obj) -> bool:
    return bool((row.get("trouble") or row.get("why") or row).get("stage") == NO_PODS)


def _waits_for_pods(job: Waiting) -> bool:
    return job.why is not None and job.why.stage == NO_PODS


class _Reader:
    """Reads Jobs and ResourceQuotas to complete one answer, for at most `_READ_S` seconds and `MOST_JOBS` Jobs.

    The methods return copies, because an answer may be shared between requests.
    """

    def __init__(self, read: Read) -> None:
        self._read, self._until, self._jobs_left = read, time.monotonic() + _READ_S, MOST_JOBS
        self._quotas: dict[str, list[ResourceQuota]] = {}  # by namespace

    def of_group(self, group: AboutPodGroup) -> AboutPodGroup:
        _, said = self._examine(group.pod_group)
        return replace(group, why=Reason(QUOTA, said), trouble=Trouble(QUOTA, said)) if said else group

    def of_queue(self, queue: AboutQueue) -> AboutQueue:
        first = []
        for job in queue.waiting.first:
            said = self._examine(job.pod_group)[1] if _waits_for_pods(job) else ""
            first.append(replace(job, why=Reason(QUOTA, said)) if said else job)
        return replace(queue, waiting=replace(queue.waiting, first=first))

    def of_rows(self, rows: list[Obj], resource: str) -> list[Obj]:
        return [self.of_row(row, resource) if _has_no_pods(row) else row for row in rows]

    def of_row(self, row: Obj, resource: str = "") -> Obj:
        request, said = self._examine(row.get("podGroup") or row["key"])
        if "says" in row:  # a line of the page, which filters and counts by its stage
            return row | {"says": said or row["says"], "each": request.get(resource, 0.0) / 1000 or row["each"]}
        if resource in request:  # otherwise a LimitRange may add it
            row = row | {"requests": resources.human(resource, row["pods"] * request[resource]), "requestsKnown": True}
        fields = [field for field in ("why", "trouble") if said and row.get(field)]
        return row | {field: row[field] | {"stage": QUOTA, "sentence": said} for field in fields}

    def _examine(self, key: str) -> tuple[Mapping[str, float], str]:
        """Read the Job with the job key `key`. Return the requests of one of its pods, and why a ResourceQuota refuses
        that pod.

        The second value is "" if no quota does. Both are empty if the Job cannot be read.
        """
        if (named := _KEY.fullmatch(key)) is None or not self._jobs_left:
            return {}, ""
        self._jobs_left -= 1
        try:
            job = self._get(f"/apis/batch/v1/namespaces/{named['namespace']}/jobs/{named['name']}")
            given: Obj = {"metadata": {}, "spec": {"containers": []} | mapping(job, "spec.template.spec")}
            if not text(job, "metadata.uid").endswith(named["uid"]):
                return {}, ""
            default_pod(given)
            pod = msgspec.convert(given, Pod)
            wants_pod = not at(job, "status.active") and at(job, "spec.parallelism") != 0
            return pod_request(pod), self._shortfall(named["namespace"], pod) if wants_pod else ""
        except ApiError, TimeoutError, msgspec.DecodeError, QuantityError:
            return {}, ""

    def _shortfall(self, namespace: str, pod: Pod) -> str:
        """Return a sentence that names the ResourceQuota that refuses a pod, or "" if none does.

        `pod` comes from a template, and the API server may still add a default priority class or default requests. A
        quota whose scopes depend on such defaults is ignored.
        """
        if namespace not in self._quotas:
            listed = self._get(f"{KINDS[ResourceQuota].path(namespace)}?resourceVersion=0")
            self._quotas[namespace] = msgspec.convert(items(listed, "items"), list[ResourceQuota])
        traits = traits_of(pod.spec)
        certain = traits._replace(
            priority_class=traits.priority_class or None, is_best_effort=None if traits.is_best_effort else False
        )
        quotas = {each.metadata.name: each for each in self._quotas[namespace] if applies(each, certain)}
        short = shortfall(quotas, [pod.spec])
        return short and f"{short} for one pod ({shortfall_amounts(quotas, pod.spec)}), so it has no pods"

    def _get(self, path: str) -> Obj:
        if (left_s := self._until - time.monotonic()) <= 0:
            raise TimeoutError
        return msgspec.json.decode(self._read(path, left_s), type=dict[str, Any])
