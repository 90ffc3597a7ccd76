"""Why a job waits: the first obstacle in this order, with what can be done about it.

    object invalid → gated → queue missing, denied or closed → queue limit → admission → gang incomplete
    → does not fit → waits for pods to terminate

A job with a reservation reports that instead. `reporting.refusals` chooses among the obstacles that concern amounts.
"""

from __future__ import annotations

from datetime import UTC, datetime
from math import inf
from typing import TYPE_CHECKING

from vcsched.cache.devices.reporting import about_devices
from vcsched.cache.volumes.reporting import about_claims
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.space import PODS
from vcsched.framework.notices import closed
from vcsched.framework.queue_gates import waits_at_gate
from vcsched.kube.keys import GROUP_NAME
from vcsched.model import readiness
from vcsched.model.job_names import called, kind_and_name
from vcsched.model.status import ALLOCATED, FAILED, PENDING, PIPELINED, RELEASING
from vcsched.model.waiting.notes import (
    ANY,
    INCOMPLETE,
    LIMIT,
    NO_ROOM,
    RESERVED,
    SHARE,
    TOPOLOGY,
    UNFIT,
    UNMET,
    WAITS,
    Why,
)
from vcsched.model.waiting.texts import first_unfit

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.compat import Compatibility
    from vcsched.model.job import Job
    from vcsched.model.node import Node

FLAW = " pre-predicates failed "
"""Comes before what is wrong with a pod or its claims so that no node needs to be looked at."""


def why(cache: SchedulerCache, compat: Compatibility, job: Job) -> Why | None:
    """Return the first obstacle of a job that is not ready, or None. Between sessions it is that of the last
    session."""
    found = with_devices(cache, job, _with_cards(cache, job, _obstacle(cache, compat, job)))
    held = with_hold(cache, job, found)
    context = " (held)" if held is not found else " (not admitted)" if job.pending_phase else ""
    found = _with_pause(cache, compat, job, in_shard(cache, held))
    found = with_later_pods(cache, job, with_deferral(cache, job, found))
    if found is None or not context or found.stage not in (UNFIT, NO_ROOM, SHARE, LIMIT):
        return found
    return Why(found.stage, found.sentence, found.cause, found.text, context)


def _with_cards(cache: SchedulerCache, job: Job, found: Why | None) -> Why | None:
    """Replace a sentence about nodes if no node could give a pod of the job its parts of cards."""
    if found is None or found.stage != UNFIT or not job.pending:
        return found
    problem = cache.cluster_state.shared.problem((first_unfit(job) or next(iter(job.pending.values()))).form)
    return Why(UNFIT, problem, found.cause, found.text) if problem else found


def with_devices(cache: SchedulerCache, job: Job, found: Why | None) -> Why | None:
    """Add to a sentence about nodes which claim of the job no device could serve."""
    if found is None or not cache.cluster_state.devices.users or found.stage not in (UNFIT, NO_ROOM, SHARE):
        return found
    first = first_unfit(job) or next(iter(job.pending.values()), None)
    told = about_devices(cache.cluster_state.devices, first) if first is not None else ""
    return Why(found.stage, f"{found.sentence}; {told}", found.cause, found.text) if told else found


def _with_pause(cache: SchedulerCache, compat: Compatibility, job: Job, found: Why | None) -> Why | None:
    """Add to a reason that the job evicts nothing for a while, because another scheduler has overtaken it."""
    pause = cache.evictor.overtaken.pause_of(job, cache.steady())
    if found is None or pause is None or compat.ignores_foreign_nominations:
        return found
    sentence = f"{pause.cause}, so it evicts nothing for {pause.until - cache.steady():.0f} s; {found.sentence}"
    return Why(found.stage, sentence, "overtaken", found.text)


def with_deferral(cache: SchedulerCache, job: Job, found: Why | None) -> Why | None:
    """Add to a reason about a lack of resources why the job does not evict yet."""
    deferral = job.deferral
    if found is None or deferral is None or not deferral.holds(cache.clock()):
        return found
    if found.stage not in (UNFIT, NO_ROOM, SHARE, LIMIT, RESERVED):
        return found
    latest = "" if deferral.latest is None else f" until {_time_text(cache, deferral.latest)} at the latest"
    return Why(found.stage, f"{found.sentence}; {deferral.sentence}{latest}", found.cause, found.text, " (deferred)")


def with_later_pods(cache: SchedulerCache, job: Job, found: Why | None) -> Why | None:
    """Add to a reason about a lack of resources that it counts pods which do not exist yet."""
    if found is None or found.stage not in (UNFIT, NO_ROOM, SHARE, LIMIT, TOPOLOGY):
        return found
    count, _ = cache.placeholders.awaited(job)
    if not count:
        return found
    if obstacle := cache.placeholders.obstacle(job):
        return Why(UNFIT, f"{obstacle}: it can never start as it is", "size", found.text, found.context)
    later = f"with {_pods(count)} that its operator creates later"
    return Why(found.stage, f"{later}: {found.sentence}", found.cause, found.text, found.context)


def waits_for_later_pods(cache: SchedulerCache, job: Job) -> Why | None:
    """Return the reason of a gang that has its nodes, and awaits pods that do not exist yet, or None."""
    if warning := cache.placeholders.warning(job):
        return Why("later stage", warning)
    count, until = cache.placeholders.awaited(job)
    if not count or until == inf:
        return None
    sentence = f"its operator has yet to create {_pods(count)}; resources are held until {_time_text(cache, until)}"
    return Why("later stage", sentence)


def _pods(count: int) -> str:
    return "1 pod" if count == 1 else f"{count:,} pods"


def _time_text(cache: SchedulerCache, at: float) -> str:
    when = datetime.fromtimestamp(at, UTC)
    is_today = when.date() == datetime.fromtimestamp(cache.clock(), UTC).date()
    return when.strftime("%H:%M UTC" if is_today else "%H:%M UTC on %Y-%m-%d")


def with_hold(cache: SchedulerCache, job: Job, found: Why | None) -> Why | None:
    """Add to a reason about nodes or shares that idle resources are held for another job. Jobs of other namespaces are
    not named."""
    if found is None or found.stage not in (UNFIT, NO_ROOM, SHARE):
        return found
    task = next(iter(job.pending.values()), None)
    hold = None if task is None else cache.holds.against(task)
    if hold is None:
        return found
    holder = cache.cluster_state.jobs.get(hold.job_key)
    name = called(holder) if holder is not None else hold.job_key
    whom = name if hold.job_key.startswith(f"{job.namespace}/") else "a job of another namespace"
    held = f"idle resources of node {hold.node_name} are held for {whom}, which waits for {hold.waits_for}"
    return Why(found.stage, f"{held}; {found.sentence}", found.obstacle.partition(": ")[2], found.text)


def in_shard(cache: SchedulerCache, found: Why | None) -> Why | None:
    """Where schedulers divide the cluster by a hash, say that a sentence about nodes is about this one's only."""
    shard = cache.options.shard
    if not shard or found is None or found.stage not in (UNFIT, NO_ROOM):
        return found
    sentence = f"in shard {shard}, whose nodes are the only ones that this job can use: {found.sentence}"
    if found.sentence.endswith(": add nodes"):
        sentence = f"{sentence.removesuffix('add nodes')}use fewer shards, or add nodes that hash to this one"
    return Why(found.stage, sentence, found.cause, found.text)


def _obstacle(cache: SchedulerCache, compat: Compatibility, job: Job) -> Why | None:
    refused = cache.refused.get(("PodGroup", job.key)) if cache.refused else None
    if refused is not None:
        return Why("invalid", refused)
    if job.obj is None and job.derived is not None:
        return Why("no PodGroup" if job.derived.is_missing else "invalid", job.derived.obstacle)
    if job.obj is None and not job.bare:
        if shard := cache.options.shard:
            where = f"PodGroup {job.key} is not in shard {shard}, which has its pods"
            return Why("no PodGroup", f"{where}; create it, or give it and its pods the same first owner")
        return Why("no PodGroup", f"PodGroup {job.key} does not exist; create it, or take {GROUP_NAME} off the pods")
    if job.denial and (job.queue is None or job.is_waiting()):
        return Why("queue denied", job.denial)
    if job.queue is None:
        return Why("no queue", f"queue {job.queue_name} does not exist; create it or change spec.queue")
    if job.is_ready() and not job.pending:
        return None
    if job.gated_count and cache.options.gate_removals and waits_at_gate(job):
        if not job.queue.is_open(compat.stateless_queue_closed):
            return Why("queue closed", closed(job.queue))
        return job.refusal or _at_gate(job)
    free = readiness.valid(job.counts) - job.gated_count
    lacks_pods = free < job.min_available <= readiness.valid(job.counts)
    if job.gated_count and (lacks_pods or job.gated_count == len(job.pending)):
        for task in job.pending.values():
            if (flaw := cache.refused.get(("Pod", task.key))) is not None:
                return Why("invalid", f"pod {task.key}: {flaw}")
    if job.gated_count and job.gated_count == len(job.pending):
        return Why("gated", f"all {job.gated_count} pending pods carry scheduling gates; remove the gates to go on")
    if job.gated_count and lacks_pods:
        gated = f"{job.gated_count} of {len(job.tasks)} pods carry scheduling gates"
        return Why("gated", f"{gated}, {free} of the {job.min_available} needed do not; remove the gates to go on")
    if not job.queue.is_open(compat.stateless_queue_closed):
        return Why("queue closed", closed(job.queue))
    if (promised := _promised(cache, job)) is not None:
        return promised
    if job.reserved is not None:
        nodes, at = job.reserved
        expected = _time_text(cache, at)
        return Why(
            RESERVED, f"waited long, so nodes are kept for it: {len(nodes):,}, expected to be free at {expected}"
        )
    if job.refusal is not None:
        return job.refusal
    have = readiness.valid(job.counts)
    if job.invalid is not None or have < job.min_available:
        return _incomplete(job, have)
    if job.fit_errors:
        return _does_not_fit(cache, job)
    return None


def _at_gate(job: Job) -> Why:
    have = readiness.valid(job.counts)
    if job.invalid is not None or have < job.min_available:
        return _incomplete(job, have)
    return Why("gated", f"its pods keep the queue allocation gate until queue {job.queue_name} can hold them")


def waits_for_volumes(cache: SchedulerCache, job: Job) -> Why | None:
    """Return the reason of a job that has nodes and is bound once its volumes, devices or cards are ready, or None."""
    told = cache.binder.volume_binds.told(job.key) or cache.binder.node_locks.told(job.key)
    return Why("volumes", told) if told else None


def _promised(cache: SchedulerCache, job: Job) -> Why | None:
    """Return the reason of a gang whose missing pods are all pipelined and wait for other pods to terminate, or None.
    Between sessions, nominated nodes show that."""
    nodes: list[Node] = []
    for task in job.tasks.values():
        node = task.node if task.status == PIPELINED else None
        if task.status == PENDING and (name := nominated_node_name(task)):
            node = cache.cluster_state.nodes_by_name.get(name)
            node = node if node is not None and _leaving(cache, node) else None
        if node is not None:
            nodes.append(node)
    missing = job.min_available - readiness.counted(job.counts)
    if not nodes or len(nodes) < missing:
        return None
    leaving = sum(_leaving(cache, node) for node in {node.name: node for node in nodes}.values())
    promised = len(nodes) + job.counts[ALLOCATED]
    text = f"room for {promised} of {max(promised, job.min_available)} is promised"
    return Why(WAITS, f"{text}; pods that still leave there: {leaving}" if leaving else text)


def _leaving(cache: SchedulerCache, node: Node) -> int:
    return int(cache.cluster_state.nodes.cells.releasing[PODS][node.row])


def _incomplete(job: Job, have: int) -> Why:
    """Return the reason of a gang that has too few pods in total, of a role, or of a sub-group."""
    if have < job.min_available:
        leaving = job.counts[RELEASING]
        if leaving:
            text = f"{leaving} of its pods are being deleted, and {have} of the {job.min_available} it needs are left"
            return Why(INCOMPLETE, f"{text}; it goes on with new ones", "leaving")
        text = f"{have} of {job.min_available} pods of the gang exist"
        kind, name = kind_and_name(job)
        if job.counts[FAILED]:
            text += f", {job.counts[FAILED]} have failed; it goes on only if they are replaced"
        elif not have and kind != "PodGroup":
            text += f"; see the status and events of {kind.lower()}/{name}"
        else:
            text += "; create the others" if have else "; create them"
    else:
        text = job.invalid.message if job.invalid is not None else "not enough pods"
        for role, minimum in job.role_minimum.items():
            there = readiness.valid(job.role_counts[role]) if role in job.role_counts else 0
            if there < minimum:
                text = f"{there} of {minimum} pods of role {role} exist; create the others"
                break
    return Why(INCOMPLETE, text, "missing")


def _does_not_fit(cache: SchedulerCache, job: Job) -> Why:
    """Return how many pods of a gang fit and why the nodes refuse the others, although the free resources suffice in
    sum."""
    first = first_unfit(job)
    fit = job.fit_errors[first.uid] if first is not None else None
    placed = readiness.ready(job.counts) + sum(1 for t in job.pending.values() if t.attempt is not None)
    wanted = max(job.min_available, 1)
    if placed >= wanted:  # the minimum is met, so this is about the pods beyond it
        wanted = readiness.valid(job.counts)
    text = f"does not fit: room for {placed} of {wanted}" if placed < wanted else "does not fit"
    if fit is None or not fit.counts:
        return Why(UNFIT, f"{text}; {fit.base}" if fit is not None and fit.base else text)
    commonest, listed = fit.summary
    told = about_claims(cache.cluster_state, first) if first is not None and first.volume_claims else ""
    _, nowhere, flaw = commonest.partition(FLAW)
    if nowhere:
        stage = (
            UNFIT if flaw.endswith("does not exist") and ": device class " in flaw else UNMET
        )  # Unschedulable, as upstream
        return Why(stage, f"{flaw}; {told}" if told else flaw, commonest)
    text += f" on {listed}"
    if told:
        text += f"; {told}"
    if fit.is_for_room:
        return Why(NO_ROOM, text, ANY)
    return Why(UNFIT, text, commonest)
