"""Extends a job's diagnosis with how its request to an autoscaler is going."""

from typing import TYPE_CHECKING, Final

from vcsched.model.scale_up import Phase
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.diagnosis import Diagnosis
from vcsched.model.waiting.words import counted, time_text
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.reporting.holders import with_holder

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp

NODES_MAY_HELP: Final = (codes.UNAVAILABLE, codes.UNFIT, codes.NO_ROOM, codes.TOPOLOGY, codes.RESERVED, codes.HELD)
_OF_ABSENT_NODES: Final = (
    messages.NO_NODE, messages.NOT_OFFERED, messages.NO_MATCH, messages.OUT_OF_SERVICE, messages.TOO_FEW_NODES,
    messages.CLUSTER_TOO_SMALL, messages.NODES_LEAVING,
)  # fmt: skip
_OF_CLOSED_NODES: Final = (messages.NODES_SET_ASIDE, messages.MAINTENANCE_NO_END, messages.MAINTENANCE_TOO_SOON)


def with_scale_up(found: Diagnosis, cache: SchedulerCache, job: Job, state: ScaleUp) -> Diagnosis:
    """Return `found`, a job's diagnosis for the existing nodes, updated with the state of the job's scale-up."""
    now, steady = cache.clock(), cache.steady()
    if state.denial is not None and found.causes and steady >= state.paused_until:
        denial = with_holder(cache, job, state.denial)
        if denial is not state.denial and found.code == codes.NO_ROOM and cache.part(Autoscaler).may_buy_for(job):
            return Diagnosis([denial])  # free nodes would not start it
        found.causes.append(denial)
    if found.code not in NODES_MAY_HELP or not (state.awaits or state.cause):
        return found
    if state.awaits and state.phase is not Phase.REFUSED:
        why = (messages.NODES_ORDERED if state.is_ordered else messages.NODES_REQUESTED)(
            where=f" with {state.label}={state.domain}" if state.domain else "",
            progress=f"; those that are ready take {state.fitting} of its {state.pods} pods" if state.pods > 1 else "",
            time=time_text(now + state.deadline - steady, now),
        )
        present, found = found, Diagnosis([why])
        found.scopes, found.notes = present.scopes, [note for note in present.notes if note.message in _OF_CLOSED_NODES]
        if state.is_ordered and state.refusal:
            found.notes.append(messages.PARTLY_REFUSED(refusal=state.refusal))
    else:
        _add_failure(found, state, now, steady)
    found.asks = state.asks and not state.is_steered
    return found


def omit_absent_nodes(found: Diagnosis, cache: SchedulerCache, job: Job) -> None:
    """Remove the cause "no existing node suits the job" from the diagnosis `found`, if the real obstacle is a limit or
    quota.

    On a cluster with an autoscaler, suitable nodes may be missing only because the limit keeps the job from asking for
    them. If the mismatch could also be the user's mistake, such as a wrong node selector, it stays in the diagnosis as
    a note.
    """
    unfit = next((cause for cause in found.causes if cause.stage == codes.UNFIT), None)
    is_limited = any(cause.stage in (codes.LIMIT, codes.QUOTA) for cause in found.causes)
    if unfit is not None and is_limited and cache.part(Autoscaler).may_buy_for(job):
        found.causes.remove(unfit)
        if unfit.message is messages.NO_MATCH or unfit.message not in _OF_ABSENT_NODES:
            wording = None if unfit.message is None else messages.WITHOUT_VERDICT.get(unfit.message)
            misfit = unfit.sentence if wording is None else wording.format_map(unfit.facts)
            found.notes.append(messages.NEEDS_OTHER_NODES(misfit=misfit))


def _of_size(state: ScaleUp) -> str:
    """Return the end of the "pool too small" message, such as ", and has had nodes for at most 4", or ""."""
    size = max(state.sizes.values(), default=0.0) if state.refusal else 0.0
    if not size or state.is_open:
        return ""
    return f", and has had nodes for at most {size:.0f}" if size < state.pods else " beside the running jobs"


def _add_failure(found: Diagnosis, state: ScaleUp, now: float, steady: float) -> None:
    if state.has_pool and not state.is_unhelped and found.causes[0].message in _OF_ABSENT_NODES:
        found.causes[0] = messages.POOL_TOO_SMALL(pods=counted(state.pods, "pod"), most=_of_size(state))
    if state.barred_types:
        found.notes.append(messages.TYPES_BARRED(types=" and ".join(state.barred_types)))
    if state.phase is Phase.REFUSED:
        found.notes += [messages.NOT_GROWN(cause=state.refusal), messages.SPARE_NODES()]
    elif state.asks or steady >= state.paused_until:
        found.notes.append((messages.STILL_ASKS if state.asks else messages.NOT_GROWN)(cause=state.cause))
    else:
        found.notes.append(
            messages.ASKS_LATER(cause=state.cause, time=time_text(now + state.paused_until - steady, now))
        )
