"""The pods of a job, why they wait, and how the job ended, as the API server reports them."""

import asyncio
import json
import re
import time
from collections.abc import Iterable
from contextlib import suppress
from datetime import datetime
from typing import Any

import msgspec

from vcsched.client.errors import UsageError
from vcsched.client.explain.words import listed
from vcsched.client.logs.by_pods import BY_PODS, NAME_LABELS, jobs_of, owner_uid
from vcsched.client.logs.facts import facts_of
from vcsched.client.logs.kept_output import Place, place_in
from vcsched.client.notes import say
from vcsched.client.polling import poll_async
from vcsched.client.workloads import deferral
from vcsched.client.workloads.finding import POD, VCJOB, Found, is_replacement
from vcsched.client.workloads.pod_groups import GROUPS, LABELLED, group_name
from vcsched.history.task_lists import failed_tasks_text, ranges_of
from vcsched.kube import keys
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, ObjectMeta, Pod
from vcsched.kube.workloads import arrays, deferred, kinds, status
from vcsched.kube.workloads.after import REPLACEMENT_S
from vcsched.kube.workloads.failures import Exit, failed_first, failures_text
from vcsched.kube.workloads.outline import Obj, at, items, mapping, text, variable_of
from vcsched.kube.workloads.runs import REQUEUED
from vcsched.kube.workloads.summary import cancellation_in
from vcsched.model.earlier_pods import ended_before
from vcsched.model.job_state import CANCELLED, COMPLETED, FAILED, PENDING, UNKNOWN, Facts, attempt_of, state_from
from vcsched.model.topology.ranks import rank_of
from vcsched.model.waiting.dependencies import AWAITS_QUOTA, NOT_RESUMED
from vcsched.model.work import unix_time
from vcsched.runner.plan import PLAN, UNPREPARED, Plan
from vcsched.spans import spans_of

POLL_S = 1.0
"""The time between two polls of a job with up to 100 pods. It grows with the number of pods."""
OUTAGE_S = 120.0
"""How long a failing request is retried."""
_ENDS = {COMPLETED: "completed", FAILED: "failed", CANCELLED: "was cancelled", UNKNOWN: "has no pod left to run"}
_GONE = UNKNOWN, "was deleted"  # it may have ended in any way since it was last read
_ROLES_S = 15.0  # an API server that has restarted refuses users until it has read the roles
_MOST_STATED = 100_000  # pods of one task; a vcjob may ask for any number
_REFUSAL = re.compile(r'.*Error creating: pods "[^"]*" is forbidden')  # each attempt has another name
_MOST_COMPARED = 64  # logs, to find the rank that failed first


def _index(pod: Obj) -> int | None:
    """Return the index that a pod has in its Job or role, or None."""
    found = rank_of(msgspec.convert(pod["metadata"], ObjectMeta))
    return found[1] if found else None


class Progress:
    """A job and its pods, as last read from the API server by `fetch`.

    `state` follows from `facts`. `end` is "" while the job goes on, and then says how it has ended, such as "failed".
    """

    def __init__(self, client: Client, found: Found, only_rank: int | None = None) -> None:
        self.client, self.found, self.only_rank = client, found, only_rank
        self.namespace: str = found.obj["metadata"]["namespace"]
        self.obj: Obj = found.obj
        self.pods: list[Obj] = []
        self.facts, self.state, self.end = Facts(0), PENDING, ""
        self._said = ""
        self._pause_s = 0.0
        self._due_since: float | None = None  # when a deferred Job was first seen to wait only for its controller
        self._last_lines: dict[str, float] = {}  # their times, by the name of a failed pod
        count = (at(found.obj, "spec.completions") or 0) if self.is_indexed else 0
        numbers = self.variable(arrays.VARIABLE)
        self.ranks = arrays.numbers_of(numbers) or range(count)
        if only_rank is not None and self.ranks and only_rank not in self.ranks:
            raise UsageError(f"{found} has no rank {only_rank}; its ranks are {numbers or f'0 to {count - 1}'}")

    def variable(self, name: str) -> str:
        """Return the value of a variable in the job's pod template, or ""."""
        return variable_of(self.obj, name) or ""

    @property
    def is_submitted(self) -> bool:
        """Whether `submit` has made this job."""
        annotations = mapping(self.obj, "spec.template.metadata.annotations")
        return (
            self.is_indexed
            and keys.JUDGE_FAILURES in annotations
            and bool(self.variable("PET_NNODES") or self.variable(PLAN))
        )

    @property
    def runs_in_first_pod(self) -> bool:
        """Whether the job is one for Slurm, whose other pods have no output of their own."""
        with suppress(ValueError, TypeError, AttributeError):
            return Plan.from_text(self.variable(PLAN)).in_first_pod and not self.is_array
        return False

    @property
    def place_of_output(self) -> Place | None:
        return place_in(mapping(self.obj, "spec.template.metadata.annotations").get(keys.KEPT_OUTPUT, ""))

    def kept_output(self) -> str:
        """Return a sentence that says how to read what is left of the output of a job from `submit`, or ""."""
        command = f"`vcsched logs {self.found} -n {self.namespace} --all-runs`"
        if (place := self.place_of_output) is None:
            return f"{command} prints the last lines, and a --volume would keep all" if self.is_submitted else ""
        path = place.path(self.obj["metadata"]["name"], self.obj["metadata"].get("uid", ""))
        if any(_crash(pod).get("exitCode") == UNPREPARED for pod in self.pods):
            return f"output may be missing from {path}: a pod exits with {UNPREPARED} if it cannot write there"
        return f"all output is kept on its volume, in {path}, and {command} prints it"

    def rank(self, pod: Obj) -> int | None:
        """Return a pod's index, or in an array the number of its task."""
        index = _index(pod)
        return self.ranks[index] if index is not None and index < len(self.ranks) else index

    def stated_pods(self, *, with_dependent: bool = True) -> list[str]:
        """Return the names of the pods that a vcjob's spec asks for, or an empty list for any other kind of job.

        Other kinds have pod names that cannot be predicted. If `with_dependent` is false, a task with `dependsOn` is
        left out until it has a pod.
        """
        prefix = f"{self.obj['metadata']['name']}-"
        started = {pod["metadata"]["name"].removeprefix(prefix).rpartition("-")[0] for pod in self.pods}
        return [
            f"{prefix}{task['name']}-{index}"
            for task in (items(self.obj, "spec.tasks") if self.found.source is VCJOB else ())
            if with_dependent or not at(task, "dependsOn.name") or task.get("name") in started
            for index in range(min(task.get("replicas") or 0, _MOST_STATED) if task.get("name") else 0)
            if self.only_rank in (None, index)
        ]

    def called(self, *pods: Obj) -> str:
        """Return a phrase that names some pods in a message, such as `ranks 0, 2-7`, `task 3` or `pod web-0`."""
        if self.is_indexed:
            return self.named(self.rank(pod) or 0 for pod in pods)
        return f"pod{'s' * (len(pods) > 1)} {listed([pod['metadata']['name'] for pod in pods], 3)}"

    def named(self, ranks: Iterable[int]) -> str:
        """Return a text such as `ranks 0, 2-7`, or for an array `task 3`."""
        said = listed(ranges_of(ranks), 10)
        return f"{'task' if self.is_array else 'rank'}{'s' * (not said.isdigit())} {said}"

    @property
    def is_array(self) -> bool:
        """Whether the job is an array: an indexed Job whose tasks fail independently or do not all run at once."""
        spec = mapping(self.obj, "spec")
        fail_alone = "backoffLimitPerIndex" in spec and spec.get("maxFailedIndexes") != 0
        return self.is_indexed and (fail_alone or 0 < (spec.get("parallelism") or 0) < len(self.ranks))

    @property
    def is_indexed(self) -> bool:
        return text(self.obj, "spec.completionMode") == "Indexed"

    async def fetch(self, *, follows_update: bool = False, pauses: bool = True) -> None:
        """Wait for the poll interval, and then read the job and its pods again.

        With `follows_update`, switch to the new job if `vcsched update` has replaced this one. Without `pauses`, the
        next call does not wait.
        """
        await asyncio.sleep(self._pause_s)
        source = self.found.source
        has_only_pods = source in LABELLED or source.family == BY_PODS
        # The job is read before its pods, so that the pods of a job that has ended are in their final state.
        obj = self.obj if has_only_pods else await self._read()
        if at(obj, "metadata.uid") != self.obj["metadata"]["uid"]:
            if not (follows_update and (obj := await self._replacement(obj))):
                self.state, self.end = _GONE
                return
            say(f"{self.found} was updated")
        self.obj = obj
        pods = [obj] if source is POD else await self._list_pods()
        if has_only_pods and not pods:
            self.state, self.end = _GONE
        else:
            self.facts = await facts_of(self.found._replace(obj=obj), pods, self._get)
            self.state = state_from(self.facts)
            self.end = _ENDS.get(self.state, "")
        self.pods = [pod for pod in pods if self.only_rank is None or self.rank(pod) == self.only_rank]
        self.pods.sort(key=self._order)
        self._pause_s = POLL_S * max(1, len(pods) / 100) * pauses
        if self.end == "failed":
            await self.compare_logs()

    def _order(self, pod: Obj) -> tuple[int, str]:
        return self.rank(pod) or 0, pod["metadata"]["creationTimestamp"]

    async def _read(self) -> Obj:
        """Fetch the object that now has the job's name, which may be a newer job. Return {} if there is none."""
        try:
            return dict(await self._get(self.found.path))
        except ApiError as error:
            if error.status != 404:
                raise
            return {}

    async def _replacement(self, obj: Obj) -> Obj:
        """Return the job that `vcsched update` has created in place of the deleted job, or an empty dict.

        `obj` is the object that now has the deleted job's name, if there is one.
        """
        if self.found.source not in (kinds.JOB, VCJOB):
            return {}
        has_started = any(at(pod, "spec.nodeName") and not at(pod, "metadata.deletionTimestamp") for pod in self.pods)
        if not (obj or has_started):
            obj = await poll_async(self._read, REPLACEMENT_S, POLL_S)
        return obj if is_replacement(self.found.source, obj) else {}

    async def say_why_it_waits(self) -> None:
        """Print why the job's pods are missing or have not started, unless the same reason was printed last time."""
        if not self.end and (why := await self.why()) and why != self._said:
            say(f"{self.found} waits: {why}")
            self._said = why

    async def why(self) -> str:
        """Return why the job's pods are missing or have not started, or ""."""
        if self.found.source.status_of(self.obj).state == status.SUSPENDED:
            return "; ".join(filter(None, ("it is suspended, which deletes its pods and logs", self.kept_output())))
        if self.found.source is kinds.JOB and deferred.resumes_itself(self.obj):
            return await self._why_deferred()
        if not self.pods:
            which = "" if self.only_rank is None else f" of rank {self.only_rank}"
            return await self._last_warning(self.obj) or f"it has no pod{which} yet"
        if (pod := next((pod for pod in self.pods if at(pod, "status.phase") == "Pending"), None)) is None:
            statuses = (each for pod in self.pods for each in items(pod, "status.containerStatuses"))
            return next(filter(None, (text(each, "state.waiting.message") for each in statuses)), "")  # a back-off
        if not at(pod, "spec.nodeName"):
            said = [each for each in items(pod, "status.conditions") if each.get("type") == keys.POD_SCHEDULED]
            return next((each["message"] for each in said if each.get("message")), "")
        containers = (*items(pod, "status.initContainerStatuses"), *items(pod, "status.containerStatuses"))
        messages = (text(each, "state.waiting.message") for each in containers)
        return next(filter(None, messages), "") or await self._last_warning(pod) or "its containers are starting"

    async def _why_deferred(self) -> str:
        since, self._due_since = self._due_since or time.monotonic(), None
        if obstacle := deferred.awaited_quota(self.obj):
            return AWAITS_QUOTA.format(obstacle=obstacle)
        with suppress(ApiError):
            group = await self._get(deferral.group_path(self.obj))
            if deferred.after_of(self.obj) and not deferred.is_released(self.obj, group):
                said = [text(each, "message") for each in items(group, "status.conditions")]
                return next(filter(None, said), f"it waits for {deferred.after_of(self.obj)}").split(" — ", 1)[-1]
        self._due_since = since
        is_late = time.monotonic() - since > deferred.HAND_OVER_S
        return NOT_RESUMED.format(job=self.found) if is_late else deferred.BEING_RESUMED

    async def _last_warning(self, obj: Obj) -> str:
        with suppress(ApiError):  # the user may have no right to list events
            fields = f"involvedObject.uid={obj['metadata']['uid']},type=Warning,reason!=FailedScheduling"
            events = items(
                await self._get(f"/api/v1/namespaces/{self.namespace}/events", fieldSelector=fields), "items"
            )
            return _REFUSAL.sub("its pods are refused", text(events[-1], "message")) if events else ""
        return ""

    async def _list_pods(self) -> list[Obj]:
        """List the job's pods, by label if its kind has one.

        Pods left over from a deleted job of the same name are skipped.
        """
        source, meta = self.found.source, self.obj["metadata"]
        if source.family == BY_PODS:
            pods = items(await self._get(KINDS[Pod].path(self.namespace)), "items")
            named = [pod for pod in pods if (source.name, meta["name"]) in jobs_of(pod)]
            return [pod for pod in named if owner_uid(pod, source.name, meta["name"]) in ("", meta["uid"])]
        key = NAME_LABELS.get(source.name, source.label)
        labels = mapping(self.obj, "spec.selector.matchLabels") or ({key: meta["name"]} if key else {})
        if self.found.replica is not None:
            labels = labels | {keys.LWS_GROUP_INDEX: str(self.found.replica)}
        selector = ",".join(map("=".join, labels.items()))
        pods = items(await self._get(KINDS[Pod].path(self.namespace), labelSelector=selector), "items")
        if source in GROUPS:
            group, named = msgspec.convert(meta, ObjectMeta), [p for p in pods if group_name(source, p) == meta["name"]]
            return [pod for pod in named if not ended_before(msgspec.convert(pod, Pod), group)]
        if labels and source not in (kinds.JOB, VCJOB):
            return pods
        field, owners = "uid", [meta["uid"]]
        if source.name == "rayjob":  # its submitter Job and its cluster own the pods
            field, owners = "name", [meta["name"], at(self.obj, "status.rayClusterName")]
        return [pod for pod in pods if any(each[field] in owners for each in items(pod, "metadata.ownerReferences"))]

    async def _get(self, path: str, **query: str) -> Any:
        has_roles_at = 0.0

        def is_outage(error: BaseException) -> bool:
            nonlocal has_roles_at
            if not isinstance(error, ApiError):
                return False
            if error.worth_a_retry:
                has_roles_at = time.monotonic() + _ROLES_S
            return error.worth_a_retry or (error.forbidden_by_role and time.monotonic() < has_roles_at)

        return json.loads(await poll_async(lambda: self.client.get(path, query), OUTAGE_S, POLL_S, despite=is_outage))

    def outcome(self) -> tuple[int, str]:
        """Return the exit status and a closing sentence for a job that has ended.

        A failed job gets the exit code of the pod that failed first.
        """
        said = f"{self.found} {self.end}"
        if self.state == CANCELLED and (why := self.found.source.status_of(self.obj).message):
            return 1, f"{said}: {why}"
        if self.state == CANCELLED:
            return 1, said + cancellation_in(mapping(self.obj, "metadata.annotations"))
        if self.end != "failed":
            return int(self.end != "completed"), said
        if not (first := self.first_failures()):
            reported = self.found.source.status_of(self.obj)
            return 1, f"{said}: {reported.message}" if reported.is_aborted and reported.message else said
        said += f": {self.blame(first)}"
        pod = self.pod_of(first[0])
        detail = text(pod, "status.message").strip() if first[0].reason == "Evicted" else _crash(pod).get("message")
        is_log = (
            self.is_submitted and _crash(pod).get("reason") in ("Error", "OOMKilled") and first[0].reason != "Evicted"
        )
        said += f": {detail}" if detail and not is_log else ""
        # The controller deletes pods whose end is not yet reported.
        if len(self.pods) < len(self.stated_pods(with_dependent=False)):
            said += "; a pod that is gone may have failed earlier"
        return first[0].code or 1, said

    def blame(self, first: list[Exit]) -> str:
        """Return a sentence that describes the failures from `first_failures`, naming pods by rank or task number."""
        return failures_text(first, lambda alike: self.called(*map(self.pod_of, alike)))

    def pod_of(self, end: Exit) -> Obj:
        """Return the pod for one entry of `first_failures`."""
        return next(pod for pod in self.pods if pod["metadata"]["name"] == end.pod)

    def failed_tasks(self) -> str:
        """Return the sentence that lists an array's tasks that have failed with no retry left, or ""."""
        indexes = self._failed_indexes() if self.is_array else []
        return failed_tasks_text(self.ranks[index] for index in indexes if index < len(self.ranks))

    def _failed_indexes(self) -> list[int]:
        return [index for span in spans_of(text(self.obj, "status.failedIndexes")) for index in span]

    def retried_failures(self) -> list[Exit]:
        """Return the failures of the pods that the Job will replace.

        The Job's back-off may delay the replacement for minutes.
        """
        if self.found.source is not kinds.JOB or self.end or self.found.source.status_of(self.obj).state:
            return []
        spec, final = mapping(self.obj, "spec"), set(self._failed_indexes())
        failed = [pod for pod in self.pods if at(pod, "status.phase") == "Failed" and _index(pod) not in final]
        if (limit := spec.get("backoffLimitPerIndex")) is not None:
            return [self._exit(pod) for pod in failed if attempt_of(msgspec.convert(pod, Pod)).has_retry(limit)]
        return list(map(self._exit, failed)) if len(failed) <= spec.get("backoffLimit", 0) else []

    def first_failures(self) -> list[Exit]:
        """Return the pod failure that caused the job to fail, or several if it is unclear which came first.

        For an array, this is the failure of the lowest-numbered failed task. For any other job, it is the earliest
        failure since the last restart, which need not be the failure that used up the Job's retries.
        """
        failed = [pod for pod in self.pods if at(pod, "status.phase") == "Failed" and not was_requeued(pod)]
        # After a time limit, replacements fail without a node. They must not hide the pod that has run.
        by_rank = {_index(pod): pod for pod in sorted(failed, key=lambda pod: bool(at(pod, "spec.nodeName")))}
        final = [by_rank[each] for each in self._failed_indexes() if each in by_rank]
        if self.is_array:
            return [self._exit(pod) for pod in sorted(final or by_rank.values(), key=self._order)[:1]]
        if self.found.source is kinds.JOB:  # it keeps the pods of earlier attempts
            since = max((_time(pod, "metadata.creationTimestamp") for pod in final or failed), default=0.0)
            failed = [
                pod
                for pod in (by_rank.values() if self.is_indexed else failed)
                if pod in final or self._exit(pod).at >= since
            ]
        return failed_first(map(self._exit, failed))

    async def compare_logs(self) -> None:
        """Fetch the time of the last log line of each pod that is tied for the first failure.

        `first_failures` then uses these times to break the tie.
        """
        if 1 < len(first := self.first_failures()) <= _MOST_COMPARED:
            await asyncio.gather(*map(self._read_last_line, first))

    def log_path(self, pod: Obj) -> str:
        return f"{KINDS[Pod].path(self.namespace, pod['metadata']['name'])}/log"

    async def _read_last_line(self, end: Exit) -> None:
        query = {
            "container": crashed_container(self.pod_of(end)).get("name", ""),
            "tailLines": "1",
            "timestamps": "true",
        }
        with suppress(ApiError, ValueError):  # its time stays unknown
            line = await self.client.get(self.log_path(self.pod_of(end)), query)
            self._last_lines[end.pod] = datetime.fromisoformat(line.partition(b" ")[0].decode()).timestamp()

    def _exit(self, pod: Obj) -> Exit:
        name, end = pod["metadata"]["name"], _crash(pod)
        changes = [_time(each, "lastTransitionTime") for each in items(pod, "status.conditions")]
        ended = _time(end, "finishedAt") or max([_time(pod, "metadata.creationTimestamp"), *changes])
        reason = text(pod, "status.reason") or text(end, "reason") or "Error"
        stops = [each.get("reason") for each in items(pod, "status.conditions") if each.get("type") == keys.STOPPED]
        reason = keys.REASON_IDLE if keys.REASON_IDLE in stops else reason
        return Exit(name, ended, reason, end.get("exitCode"), self._last_lines.get(name, 0.0))


def was_requeued(pod: Obj) -> bool:
    return any(each.get("reason") == REQUEUED for each in items(pod, "status.conditions"))


def _time(obj: Obj, path: str) -> float:
    """Return a time of the API in Unix seconds, or 0."""
    return unix_time(text(obj, path))


def crashed_container(pod: Obj) -> Obj:
    """Return the status of a pod's first container that has ended with an error, or an empty one."""
    statuses = (*items(pod, "status.containerStatuses"), *items(pod, "status.initContainerStatuses"))
    return next((each for each in statuses if at(each, "state.terminated.exitCode")), {})


def start_error(container: Obj) -> str:
    """Return from a container's status why the runtime could not start it, or "". Such a run has no log."""
    end = mapping(container, "lastState.terminated" if at(container, "state.waiting") else "state.terminated")
    reason = text(end, "reason")
    return (text(end, "message").strip() or reason) if reason in ("StartError", "ContainerCannotRun") else ""


def _crash(pod: Obj) -> Obj:
    return mapping(crashed_container(pod), "state.terminated")
