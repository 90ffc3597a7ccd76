"""Adjusts the pause (back-off) between a job's failed attempt to get nodes and its next attempt."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.model.scale_up import DAY_S

if TYPE_CHECKING:
    from vcsched.autoscaling.answers import Answers
    from vcsched.autoscaling.room import Room
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp


def follow_pause(ssn: Session, job: Job, state: ScaleUp, room: Room) -> None:
    """Lengthen a job's pause if the nodes that it ordered stay unused; shorten the pause if a retry could succeed."""
    state.has_pool = state.has_pool or room.has_pool
    has_arrived = room.newest >= state.asked_at
    would_fit = max(room.capacity.values(), default=0.0) >= state.pods
    if has_arrived and state.uncharged_s:
        state.uncharged_s = max(state.uncharged_s, 0.0 if would_fit else state.longest_kept_s)
        state.charge(ssn.steady)
        state.due = 0.0
    state.expects_some = state.uncharged_s > 0 and leaves_spare_nodes(ssn, state)
    state.has_new_nodes = has_arrived and state.is_confirmed and would_fit and _is_recent(ssn, state)
    if state.has_new_nodes and job.deferral is not None and (at := job.deferral.latest or 0.0) > ssn.now:
        state.end_pause(ssn.steady + at - ssn.now)  # with these nodes it may evict then
    if state.peaks is not None:
        domain = _freed_domain(state.peaks, room, state.pods)
        size = state.peak_slots()
        state.headroom = size - sum(room.capacity.values()) if size else None
        if domain is not None:
            state.domain = domain
            state.expect_room()
    if (domain := _domain_with_room(state, room, ssn.steady)) is not None:
        state.domain, state.short_pauses = domain, state.short_pauses + 1
        state.expect_room()
    if state.label and sum(room.free.values()) >= state.pods:
        state.was_scattered = state.failures == 1
    elif state.was_scattered and len(room.free) <= 1 and not ssn.cache.autoscaler.leaving:
        state.end_pause()  # if the domains share one maximum, a single one can grow now


def forget_outdated_failure(ssn: Session, job: Job, state: ScaleUp) -> None:
    """Clear a job's failed attempt if a retry may succeed and only a capability blocks the retry. No capability is held
    for a job with a failed attempt, so a busy queue would otherwise never let the job ask again."""
    is_outdated = state.has_new_chance or (state.has_pool and ssn.now > state.asked_at + DAY_S)
    if is_outdated and (state.is_capped or state.is_denied):
        state.cause, state.peaks, state.headroom = "", None, None
        state.end_pause()
        ssn.reconsider(job)
        ssn.committed()


def _freed_domain(peaks: dict[str, tuple[float, float]], room: Room, pods: int) -> str | None:
    """Return a domain of a full pool whose use has fallen so far that it could buy nodes for `pods` pods, or None. Also
    updates `peaks`: by domain, the largest capacity and the highest use seen, both in pods."""
    for domain in sorted({*peaks, *room.capacity}):
        size, most_used = peaks.get(domain, (0.0, 0.0))
        size, used = max(size, room.capacity.get(domain, 0.0)), room.used(domain)
        peaks[domain] = size, max(most_used, used)
        if used < most_used and _could_buy(room, domain, size, pods):
            return domain
    return None


def note_size(state: ScaleUp, room: Room, answers: Answers) -> None:
    """Record in `state.sizes` how many pods the pool can hold according to the autoscaler's answers. The observed peak
    can be lower, because ordered nodes may never come, or the first may be removed before the last are ready."""
    is_answered = answers.is_for_main and (answers.has_purchase or answers.refused > 0)
    if is_answered and state.pods > 1 and (state.domain or not state.label):
        size = room.used(state.domain) + state.pods - (0 if answers.is_temporary else answers.refused)
        state.sizes[state.domain] = max(size, state.sizes.get(state.domain, 0.0))


def _domain_with_room(state: ScaleUp, room: Room, steady: float) -> str | None:
    """Return a domain that could grow enough for the job according to `state.sizes`, or None. Return None until
    `state.short_pause_until`. Pods that leave the full pool end the first such pause early, because no failure has put
    the pool's size in doubt yet."""
    for domain, size in state.sizes.items():
        _, most_used = (state.peaks or {}).get(domain, (0.0, 0.0))
        is_due = steady >= state.short_pause_until or (room.used(domain) < most_used and not state.short_pauses)
        if is_due and _could_buy(room, domain, size, state.pods):
            return domain
    return None


def _could_buy(room: Room, domain: str, size: float, pods: int) -> bool:
    """Return whether `pods` more pods do not fit a domain now, but would if it grew to a capacity of `size` pods."""
    return size - room.used(domain) >= pods > room.free.get(domain, 0.0)


def keeps_reserved_nodes(ssn: Session, job: Job, state: ScaleUp, room: Room) -> bool:
    """Return whether a job with a reservation may keep asking, and so keep empty nodes that no other job wants. It may
    if its known start is within `node_wait_s`. If the reservation would end without the empty nodes, the job may ask
    for `node_wait_s` after its last attempt began, and indefinitely once it is a day old."""
    if room.used("") < state.pods and (_is_recent(ssn, state) or ssn.now > job.created + DAY_S):
        return True
    soon = ssn.now + ssn.cache.options.node_wait_s
    return job.reserved is not None and job.reserved.at <= soon and not job.reserved_by_guess


def leaves_spare_nodes(ssn: Session, state: ScaleUp) -> bool:
    """Return whether the autoscaler refused some of a gang's nodes, while the rest may still arrive for other jobs."""
    if state.has_given_way or not (state.is_confirmed and state.pods > 1):
        return False
    if state.is_open:
        return state.has_pending_refusal
    return state.was_refused and _is_recent(ssn, state) and ssn.cache.autoscaler.is_growing()


def refused_guarantees(ssn: Session, job: Job, state: ScaleUp, room: Room) -> list[int]:
    """Return the resource columns in which a job fits its queue's guarantee; [] if even empty nodes are too few."""
    if job.queue is None or state.task is None or sum(room.capacity.values()) < state.pods:
        return []
    return ssn.queue_table.guaranteed_columns(job.queue.row, state.task.request.items, state.pods)


def _is_recent(ssn: Session, state: ScaleUp) -> bool:
    return ssn.now < state.asked_at + ssn.cache.options.node_wait_s
