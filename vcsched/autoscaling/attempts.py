"""Moves a job's attempt to get nodes from an autoscaler through its phases, and through the pause after a failure.

A job asks for nodes as long as a suitable node pool is growing, and a little longer. During that time, a gang holds the
nodes that have arrived. If the attempt fails, the gang gives up these nodes, so that the autoscaler can remove them.
"""

import logging
from math import floor, inf
from typing import TYPE_CHECKING, Final

from vcsched.cache.sums.withheld import Withheld
from vcsched.conf.duration import wait_text
from vcsched.kube.keys import GPU_PRODUCT
from vcsched.kube.printable import printable
from vcsched.model import readiness
from vcsched.model.scale_up import BACK_OFF, DAY_S, Phase
from vcsched.policies.autoscaler.autoscaler import Autoscaler

if TYPE_CHECKING:
    from vcsched.autoscaling.room import Room
    from vcsched.autoscaling.shortfall import Shortfall
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp

log = logging.getLogger(__name__)

ANSWER_S: Final = 90.0
"""How long to wait for an autoscaler to order nodes for a pod. The Cluster Autoscaler takes 40 s for a pod with GPUs.
"""
SETTLE_S: Final = 15.0
"""How long a job keeps waiting after an autoscaler has refused it, in case nodes are ordered after all.

The autoscaler's events and its status can arrive in either order, and one loop of the autoscaler takes 10 s.
"""


def begin(ssn: Session, job: Job, state: ScaleUp) -> None:
    """Begin a job's attempt to get nodes from the autoscaler, and set its deadline."""
    if not state.asks:  # an autoscaler does not repeat what it has told a previous leader
        state.answered_at = max(state.answered_at, floor(ssn.now) - (1.0 if state.cause else BACK_OFF.first_s))
    state.enter(Phase.ASKING)
    state.asked_at = state.active_at = float(floor(ssn.now))
    state.deadline, state.running = ssn.steady + ssn.options.node_wait_s, readiness.holding(job.counts)
    state.refusal, state.is_ordered, state.fitting = "", False, 0


def ask_for_types(ssn: Session, job: Job, state: ScaleUp, types: list[str]) -> None:
    """Begin a new attempt in which a gang asks only for nodes of one GPU type, the first in `types`.

    The other types are tried in turn if that attempt fails. If `types` is empty, the gang asks for nodes of any type.
    """
    state.enter(Phase.IDLE)
    begin(ssn, job, state)
    state.types, state.due = types, 0.0
    state.label, state.domain = (GPU_PRODUCT, types[0]) if types else ("", "")


def observe(ssn: Session, job: Job, state: ScaleUp, room: Room | None, *, is_growing: bool) -> None:
    """Update a job's attempt to get nodes: whether a suitable pool is growing, and which nodes have arrived.

    If either has changed, the attempt becomes due for a check at once. `room` says how many of the job's pods fit the
    present nodes, and may be None unless the job is a gang.
    """
    if is_growing != (state.active_at == inf):
        state.active_at, state.due = inf if is_growing else ssn.now, 0.0
    if room is not None and room.newest >= state.asked_at and state.enter(Phase.ORDERED):
        state.due = 0.0  # not every order has an event
        ssn.reconsider(job)
    for name, free in room.free.items() if room is not None and state.types else ():
        if name and free >= state.pods:  # a group that showed no type may have brought another
            state.types, state.domain = [name], name
    if state.label and not state.domain:
        state.due = 0.0  # its first node may have shown a domain


def follow(ssn: Session, job: Job, state: ScaleUp, shortfall: Shortfall, room: Room) -> None:
    """Move a job's running attempt to get nodes to its next phase, if any, and set when to check the attempt again.

    The attempt fails at its deadline, which may be extended once while a pool is still growing. It fails earlier if no
    nodes are on their way and one of these holds:

    - The autoscaler has refused the job.
    - The nodes that were ordered for a gang have arrived but do not suffice, and the autoscaler orders no more.

    Any other job keeps waiting for the autoscaler's answer. But no answer can be expected if the job's pool has a fixed
    size, or if its pods seem to fit nodes that are held for another job. Such a job may evict pods after `ANSWER_S`,
    and keeps asking.
    """
    autoscaler, wait_s = ssn.part(Autoscaler), ssn.options.node_wait_s
    is_growing = state.active_at == inf
    if state.refusal and is_growing and not state.cause:
        state.enter(Phase.REFUSED)
    if state.has_started and (running := readiness.holding(job.counts)) > state.running:
        state.running, state.deadline = running, ssn.steady + wait_s
    late = f"its nodes were not ready within {wait_text(wait_s)}"
    has_choice = shortfall.has_choice or bool(state.types)
    if ssn.steady >= state.deadline and is_growing and not has_choice and state.enter(Phase.OVERDUE):
        state.cause, state.deadline = late, ssn.steady + wait_s  # the autoscaler may be about to try another pool
    expects_answer = autoscaler.adds_nodes_for(shortfall.task) and room.free.get(state.domain, 0.0) < state.pods
    has_arrived = (
        state.is_ordered and bool(autoscaler.found.pools) and (len(shortfall.needed) > 1 or not expects_answer)
    )
    patience_s = SETTLE_S if state.refusal else ANSWER_S if has_arrived else inf
    quiet_at = ssn.steady + state.active_at - ssn.now
    state.due = min(state.deadline, quiet_at + patience_s)
    if shortfall.can_request and job in autoscaler.request_pods.failures:
        let_go(ssn, job, state, room, autoscaler.request_pods.failures[job])
    elif ssn.steady >= state.due:
        cause = state.refusal or "the autoscaler has ordered no further node"
        state.answered_at = max(state.answered_at, floor(ssn.now) - 1.0)
        let_go(ssn, job, state, room, late if ssn.steady >= state.deadline else cause, shortfall.has_choice)
    elif state.awaits and not (state.is_ordered or expects_answer) and ssn.steady >= quiet_at + ANSWER_S:
        state.cause = "the autoscaler has ordered no node"  # it may evict, and keeps asking
    if state.awaits:  # a node that arrives may be held for another job
        is_recent = not is_growing and ssn.steady < quiet_at + ANSWER_S
        state.due = min(state.due, (quiet_at if is_recent else ssn.steady) + ANSWER_S)


def let_go(ssn: Session, job: Job, state: ScaleUp, room: Room, cause: str, has_choice: bool = False) -> None:
    """End a job's attempt to get nodes as failed, for the reason `cause`.

    If there is another GPU type to try, or with `has_choice` another topology domain, a new attempt begins at once.
    Otherwise the job pauses. Two facts are recorded that decide when a pause ends: how many of the job's pods the pool
    could hold, and whether the attempt kept new nodes empty.
    """
    if state.types:
        ask_for_types(ssn, job, state, state.types[1:] if ssn.steady < state.deadline else [])
        return
    if not state.is_ordered or room.free.get(state.domain, 0.0) < state.pods:  # otherwise size is not what it lacks
        state.sizes[state.domain] = room.capacity.get(state.domain, 0.0)
    of_others = [hold.rows for hold in ssn.part(Withheld).table().holds if hold.job is not job]
    if room.empty_rows().difference(*of_others):
        state.wasteful.add(state.failures)
    if has_choice and state.domain:
        sizes = state.sizes | {state.domain: state.sizes.get(state.domain, 0.0)}
        state.cause = cause if ssn.steady >= state.deadline else state.cause
        state.enter(Phase.IDLE)
        begin(ssn, job, state)
        state.sizes, state.domain, state.due = sizes, "", 0.0
        return
    if not state.cause or state.is_ordered:
        log.info("job %s has not got its nodes: %s", job.key, printable(cause))
    state.fail(cause, ssn.steady)
    follow_pause(ssn, job, state, room)


def follow_pause(ssn: Session, job: Job, state: ScaleUp, room: Room) -> bool:
    """Update the state of a job that pauses after a failed attempt to get nodes. Return whether the pause should end
    now.

    It ends if the job would fit once its pool had grown back to the largest size seen, for example because other jobs
    have ended and their nodes were removed. With a topology constraint, each domain is judged separately.

    For a job that a queue capability keeps from asking, it also ends after a day. Capability is held only for jobs
    without a failed attempt, so other jobs could otherwise take that capability for ever.
    """
    state.has_pool = state.has_pool or room.has_pool
    would_fit = max(room.capacity.values(), default=0.0) >= state.pods
    state.has_new_nodes = room.newest >= state.asked_at and state.is_ordered and would_fit and _is_recent(ssn, state)
    if state.has_new_nodes and job.deferral is not None and (at := job.deferral.latest or 0.0) > ssn.now:
        state.end_pause(ssn.steady + at - ssn.now)  # with these nodes it may evict then
    for domain, size in state.sizes.items():
        state.sizes[domain] = size = max(size, room.capacity.get(domain, 0.0))
        if size - room.used(domain) >= state.pods > room.free.get(domain, 0.0):
            state.domain = domain
            return True
    if state.refusal and (size := sum(state.sizes.values())):
        state.headroom = max(0.0, size - sum(room.capacity.values()))
    return (state.is_capped or state.is_denied) and state.has_pool and ssn.now > state.asked_at + DAY_S


def keeps_reserved_nodes(ssn: Session, job: Job, state: ScaleUp, room: Room) -> bool:
    """Return whether a job with a reservation may keep asking for nodes, although its attempt to get them has failed.

    Asking keeps the autoscaler from removing the empty nodes that are reserved for the job. That is allowed for
    `node_wait_s` after the last attempt began, and without limit once the job is a day old. It is not allowed if other
    pods use enough suitable nodes for the whole job, because the job can wait for those instead.
    """
    return room.used("") < state.pods and (_is_recent(ssn, state) or ssn.now > job.created + DAY_S)


def _is_recent(ssn: Session, state: ScaleUp) -> bool:
    return ssn.now < state.asked_at + ssn.options.node_wait_s
