"""The retry controller: tells Kubernetes' Job controller which failed pods use up a retry.

A pod that fails only because another pod of its gang was disrupted should not use one. Finding that out takes time, but
the Job controller judges a failed pod within a second, and an index that has failed stays failed. So:

- Each new pod gets the condition `keys.OWN_FAILURE` with the status Unknown. The `podFailurePolicy` that `submit`
  writes ignores the failure of such a pod.
- After a failure, the retry controller sets the status to True or False. This is the *verdict*.
- With `backoffLimitPerIndex`, the Job controller keeps judging a failed pod until it is replaced. So the verdict takes
  effect if it arrives before the replacement.

The Job controller replaces a pod after 10 s, doubled for each earlier failure that the pod's annotations count. To gain
time for the verdict, the retry controller raises the annotated count of ignored failures. It resets the count with the
verdict, or else a job would wait ten minutes after its seventh disruption.

All state is on the pods. The failure of a pod without the condition counts as usual, so a Job's retries stay limited
even if the retry controller is not running.
"""

import asyncio
import logging
import math
import time
from collections.abc import Awaitable, Container

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster, encode
from vcsched.controllers.heartbeats import POLL_S, Heartbeats
from vcsched.controllers.objects import NORMAL, Note, Obj, seconds, timestamp
from vcsched.controllers.pod_status import REJECTED, TIME_LIMIT, WatchedPod, cause_of
from vcsched.controllers.pods import FAILED, SUCCEEDED, Pods
from vcsched.controllers.retry import verdicts
from vcsched.controllers.retry.counting import RunCounts
from vcsched.controllers.retry.deleted_namespaces import DeletedNamespaces
from vcsched.controllers.retry.verdicts import EXCUSED, FURTHER_RUN, NONE, RESTARTED, SURVIVOR, Rank, Runs, Verdict
from vcsched.controllers.settings import Settings
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys
from vcsched.kube.http.client import STRATEGIC_PATCH
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads import runs
from vcsched.kube.workloads.retries import DOUBLINGS, IS_REPLACEMENT, earlier_ignored
from vcsched.model.gotext import parse_int
from vcsched.runner.plan import ASKS_FOR_RUN, MOST_RUNS

log = logging.getLogger(__name__)

_BATCH = 32
_PAUSED_S = 5.0  # between looks at whether evictions are still paused
_EVENTS = {
    EXCUSED: "The failure uses no retry, because another pod of the gang was disrupted",
    RESTARTED: "The gang restarts without using a retry, because its pods cannot go on when one is replaced",
    FURTHER_RUN: "The job goes back to its queue for a further run",
}


class RetryController:
    """Decides whether a failed pod uses up a retry of its Job, and writes the decision as a pod condition.

    Only pods with the annotation `keys.JUDGE_FAILURES` are considered. The keys in the work queue are "namespace/uid",
    with the uid of the Job for a gang, and otherwise that of the pod.
    """

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._heartbeats = Heartbeats(cluster)
        self._gangs: dict[str, dict[str, Rank]] = {}  # by key and pod uid
        self._counts = RunCounts()
        self._has_warned = False
        self._deleted_namespaces = DeletedNamespaces(cluster)
        self._work = WorkQueue("retry", self._reconcile)
        pods.on_judged, pods.on_listed = self._pod_seen, self._pods_listed

    async def run(self) -> None:
        await asyncio.gather(self._work.run(self._settings.workers), self._deleted_namespaces.run())

    def _pod_seen(self, pod: WatchedPod, exists: bool) -> None:
        meta, annotations = pod.metadata, pod.metadata.annotations or {}
        job = next((owner.uid for owner in meta.owner_references if owner.controller), "")
        if not job or keys.INDEX_FAILURES not in annotations:  # without limits per index, a verdict would come too late
            return
        self._deleted_namespaces.pod_seen(pod, exists)
        is_gang = (parse_int(annotations.get(keys.GROUP_MIN_MEMBER, "")) or 0) > 1
        key, rank = f"{meta.namespace}/{job if is_gang else meta.uid}", _rank(pod)
        ranks = self._gangs.setdefault(key, {})
        old = ranks.pop(meta.uid, None)
        if old is not None and _stage(old.verdict) > _stage(rank.verdict):  # the watch lags behind our write
            rank.verdict, rank.ignored, rank.runs = old.verdict, old.ignored, old.runs
        rank.counted_as = key if is_gang else f"{meta.namespace}/{job} {annotations.get(keys.COMPLETION_INDEX)}"
        if rank.verdict == NONE:
            rank.runs = old.runs if old is not None else self._counts.for_new(rank.counted_as)
        self._counts.note(rank.counted_as, rank, is_over=rank.failed or rank.deleting or not exists)
        if (
            exists
            and pod.status.phase != SUCCEEDED
            and (keys.JOB_TRACKING in meta.finalizers or rank.verdict == EXCUSED)
        ):
            ranks[meta.uid] = rank
        self._work.add(key)

    def _pods_listed(self, listed: Container[str]) -> None:
        self._deleted_namespaces.pods_listed(listed)
        for key, ranks in self._gangs.items():
            for uid in [uid for uid, rank in ranks.items() if f"{key.partition('/')[0]}/{rank.name}" not in listed]:
                del ranks[uid]
                self._work.add(key)

    async def _reconcile(self, key: str) -> None:
        ranks = list(self._gangs.get(key, {}).values())
        if not ranks:
            self._gangs.pop(key, None)
            return
        nodes = await self._heartbeats.of(verdicts.nodes_in_doubt(ranks))
        if found := verdicts.next_verdicts(ranks, nodes):
            await self._send(key, [self._write(key, *each) for each in found[:_BATCH]])
        elif stale := [rank for rank in ranks if rank.verdict == RESTARTED and not (rank.failed or rank.deleting)]:
            await self._send(key, [self._evict(key, stale[:_BATCH])], again=False)
        elif any(rank.awaits_verdict for rank in ranks):
            self._work.add(key, POLL_S)

    async def _send(self, key: str, requests: list[Awaitable[None]], *, again: bool = True) -> None:
        for error in await asyncio.gather(*requests, return_exceptions=True):
            if isinstance(error, ApiError) and error.status == 403:  # the next change of a pod tries again
                if not self._has_warned:
                    log.warning(
                        "disruptions may use the retries of Jobs: %s; apply deploy/controllers/rbac.yaml", error
                    )
                self._has_warned = True
                return
            if error is not None:
                raise error
        if again:
            self._work.add(key)

    async def _write(self, key: str, rank: Rank, verdict: Verdict) -> None:
        earlier = earlier_ignored(rank.ignored, rank.verdict.status)
        namespace, ignored = key.partition("/")[0], _ignored_failures(earlier, verdict)
        is_at_limit = verdict.reason == TIME_LIMIT
        types = [keys.OWN_FAILURE] + [keys.TIME_LIMIT_REACHED] * is_at_limit
        types += [keys.LAST_RUN] * (is_at_limit and rank.max_runs > 1)
        fields = verdict._asdict() | {"lastTransitionTime": timestamp(time.time())}
        fields |= {"message": IS_REPLACEMENT} if earlier else {}
        conditions, annotations = [{"type": each, **fields} for each in types], {keys.INDEX_IGNORED_FAILURES: ignored}
        if rank.verdict == NONE:
            if not rank.node:  # its predecessor may have been listed after it
                rank.runs = max(rank.runs, self._counts.for_new(rank.counted_as))
            restarts, requeues = rank.runs
            annotations |= {keys.RESTARTS: restarts, keys.REQUEUES: requeues}
            run = {"type": keys.RUN, "status": "True", "reason": runs.FORMAT, "message": str(requeues)}
            conditions += [fields | run] * bool(requeues)
        patch: Obj = {
            "metadata": {"uid": rank.uid, "annotations": {key: str(count) for key, count in annotations.items()}},
            "status": {"conditions": conditions},
        }
        await self._cluster.client.patch(kinds.POD.path(namespace, rank.name, "status"), encode(patch), STRATEGIC_PATCH)
        rank = self._gangs[key].get(rank.uid, rank)
        rank.verdict, rank.ignored = verdict, ignored
        self._counts.note(rank.counted_as, rank, is_over=rank.failed)
        if verdict in _EVENTS:
            pod = {"metadata": {"namespace": namespace, "name": rank.name, "uid": rank.uid}}
            self._cluster.record(kinds.POD, pod, Note(verdict.reason, _EVENTS[verdict], NORMAL))

    async def _evict(self, key: str, ranks: list[Rank]) -> None:
        namespace = key.partition("/")[0]
        pods = [{"metadata": {"namespace": namespace, "name": rank.name, "uid": rank.uid}} for rank in ranks]
        if not await self._cluster.evict(pods):
            self._work.add(key, _PAUSED_S)
            return
        for rank in ranks:
            rank.deleting = True
        self._work.add(key)


def _ignored_failures(earlier: int, verdict: Verdict) -> int:
    """Return the count of ignored failures to annotate a pod with, which sets the Job controller's back-off.

    `earlier` is the count from the pod's predecessors. While the `verdict` is undecided, the count is raised to delay
    the pod's replacement. Afterwards it is reset to 0, unless a kubelet rejected the pod. Then the back-off keeps
    growing, since every node may reject the pod.
    """
    if not verdict.is_final:
        return earlier + DOUBLINGS
    return earlier if verdict.reason == REJECTED else 0


def _stage(verdict: Verdict) -> tuple[bool, ...]:
    return verdict.is_final, verdict == SURVIVOR, verdict != NONE


def _rank(pod: WatchedPod) -> Rank:
    meta, said, annotations = pod.metadata, pod.condition(keys.OWN_FAILURE), pod.metadata.annotations or {}
    stop = pod.condition(keys.STOPPED)
    may_ask = stop.reason in ("", keys.REASON_TIME_LIMIT)  # a job whose GPUs were idle gets no further run
    at_limit = may_ask and annotations.get(keys.REQUEUE_AT_LIMIT) == "true"
    started_s, deadline_s = seconds(pod.status.start_time), pod.spec.active_deadline_seconds
    limit_s = seconds(stop.last_transition_time) or (started_s + deadline_s if started_s and deadline_s else math.inf)
    has_asked = any(end.exit_code == ASKS_FOR_RUN for end in pod.ends)
    return Rank(
        name=meta.name,
        uid=meta.uid,
        node=pod.spec.node_name,
        verdict=Verdict(said.status, said.reason),
        cause=cause_of(pod),
        is_kept=annotations.get(keys.KEEP_BROKEN_GANG) == "true",
        failed=pod.status.phase == FAILED,
        deleting=bool(meta.deletion_timestamp),
        started_s=started_s,
        finished_s=pod.finished_s,
        runs=Runs(_count(annotations, keys.RESTARTS), runs.requeues_before(pod.status.conditions) or 0),
        max_runs=min(_count(annotations, keys.MAX_RUNS), MOST_RUNS),
        asks_for_run=(may_ask and has_asked) or (at_limit and cause_of(pod) == TIME_LIMIT),
        limit_s=limit_s if at_limit else math.inf,
        ignored=_count(annotations, keys.INDEX_IGNORED_FAILURES),
    )


def _count(annotations: dict[str, str], key: str) -> int:
    return parse_int(annotations.get(key, ""), 32) or 0
