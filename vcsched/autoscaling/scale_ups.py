"""Decides when a pending job asks an autoscaler for nodes, and when it gives up.

An attempt fails when the autoscaler refuses, or at its deadline. The job then stops asking, so that nodes which it
cannot use are removed, and may evict. It asks again after a pause, or as soon as the pool may have room for it. Jobs
are judged when a session closes, so a new job evicts nothing in its first session."""

from __future__ import annotations

import logging
from math import floor, inf
from typing import TYPE_CHECKING, Final

from vcsched.autoscaling.answers import SETTLE_S, Answers, has_silent_order
from vcsched.autoscaling.capability_line import CapabilityLine
from vcsched.autoscaling.competing_requests import (
    compete,
    could_use,
    is_behind_arrivals,
    keeps_arrivals,
    new_turns,
    precedence,
    rivals_of,
)
from vcsched.autoscaling.node_pools import Ceiling, ceilings_of
from vcsched.autoscaling.pauses import (
    follow_pause,
    forget_outdated_failure,
    keeps_reserved_nodes,
    note_size,
    refused_guarantees,
)
from vcsched.autoscaling.room import Room, Rooms, leaving_slots
from vcsched.autoscaling.shortfall import Shortfall, requests_to_keep
from vcsched.autoscaling.spare_nodes import SpareNodes, preemptors_of
from vcsched.kube.keys import CLUSTER_AUTOSCALER
from vcsched.kube.printable import printable
from vcsched.model import readiness
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.scale_up import BACK_OFF, ScaleUp
from vcsched.model.status import ALLOCATED, PIPELINED
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.words import wait_text
from vcsched.queues.demand import dearest_resource, total_of
from vcsched.reporting.scale_ups import NODES_MAY_HELP, last_reported

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.cache.autoscaling.request_pods import NodeRequest
    from vcsched.framework.session import Session
    from vcsched.kube.link import NodePool
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.diagnosis import Diagnosis

log = logging.getLogger(__name__)

LOOK_S: Final = 3.0
"""The interval at which answers, deadlines and pauses are checked."""
ANSWER_S: Final = 90.0
"""How long a job of a fixed pool waits for an answer. The Cluster Autoscaler takes 40 s for a pod with GPUs."""
_LOWEST_PRIORITY: Final = -10  # for which the Cluster Autoscaler buys by default
_OF_PLACEMENT: Final = (*NODES_MAY_HELP, codes.SHARE, codes.LIMIT, codes.PLUGIN, codes.UNMET)


class ScaleUps:
    """Maintains `Job.scale_up` of pending jobs across sessions and reloads. `awaiting` has those awaiting nodes."""

    _ssn: Session

    def __init__(self) -> None:
        self._states: dict[Job, ScaleUp] = {}
        self.awaiting: dict[Job, ScaleUp] = {}
        self.gangs: list[tuple[Job, ScaleUp]] = []  # the awaiting gangs for which this session holds nodes
        self._giving_way: list[Job] = []  # the gangs that do not start in this session
        self._rooms = Rooms()
        self.line = CapabilityLine(self._rooms, self.could_grow_for)
        self._check_at = -inf
        self._version: object = None  # of the nodes and pools at the last check
        self._at_maximum: list[Task] = []  # one refused pod of each form whose pool is full
        self._has_stopped = False  # some job was refused or denied since the last check
        self._pools: tuple[NodePool, ...] = ()  # as last seen

    def begin(self, ssn: Session) -> None:
        """Start a session, and mark the jobs whose attempt or pause needs a check, so that `judge` runs for them."""
        self._ssn = ssn
        if self._check_at == -inf:
            for job in list(ssn.cluster_state.pending_jobs().values()):
                self._restore(job)
        for job in ssn.cluster_state.departed.values():
            self._drop(job)
        while self._giving_way:
            if (gang := self._giving_way.pop()) in self._states:
                ssn.reconsider(gang)
        before, self._version = self._version, (ssn.cluster_state.node_log.position, ssn.cache.autoscaler.found)
        is_due = ssn.steady >= self._check_at or (self._has_stopped and not ssn.cache.options.is_live)
        if is_due or before != self._version:
            self._check_at = ssn.steady + LOOK_S
            self._check_jobs()
        self.gangs = [
            (job, state) for job, state in self.awaiting.items() if state.is_confirmed and keeps_arrivals(job)
        ]

    def end(self, ssn: Session) -> None:
        """Drop the scale-up state of all jobs, because the autoscaler is gone."""
        self._ssn, self.gangs = ssn, []
        for job in ssn.cluster_state.jobs.values():
            self._drop(job)

    def may_evict(self, job: Job) -> bool:
        """Return whether a job may evict pods. A job that can expect new nodes waits for those instead."""
        state = job.scale_up
        if state is not None and (state.may_evict or state.awaits):
            return state.may_evict
        if state is not None and state.is_denied:
            return not any(other.queue is job.queue for other in self.awaiting)
        if state is not None and state.is_capped and self.line.holds_back(job):
            return True
        return bool(self._ssn.diagnoser.over_capabilities(job))

    def give_way(self, gang: Job) -> list[Job]:
        """Delay a gang whose last node is ready by one session, if other jobs might evict it right after its start.
        Return those jobs, which may take the gang's nodes in this session."""
        ssn, states = self._ssn, self._states
        if preemptors := preemptors_of(ssn, gang, states):
            self._giving_way.append(gang)
            states[gang].has_given_way, states[gang].contested_at = True, -inf
            spare = SpareNodes(ssn, states, self._giving_way)
            for job in preemptors:
                if states[job].cause:
                    spare.offer(job, states[job])
                ssn.reconsider(job)
            ssn.wake_in(0.0)
        return preemptors

    def could_grow_for(self, job: Job) -> bool:
        """Return whether the autoscaler may buy nodes for a job, and no competing pod has found its pool full."""
        task = None if job.scale_up is None else job.scale_up.task
        is_full = any(compete(task, full) for full in self._at_maximum)
        return not is_full and self._ssn.cache.autoscaler.may_buy_for(job)

    def ceilings(self, job: Job) -> list[Ceiling]:
        """Return, for each form among a job's needed pods, how many such pods the node pools could hold at most."""
        return ceilings_of(self._ssn.cache, self._ssn.usable, job)

    def has_order(self, job: Job) -> bool:
        """Return whether capabilities let a job ask, and nodes are ordered or likely. Not every order has an event."""
        state = job.scale_up
        return state is not None and state.has_turn and (state.is_confirmed or self.could_grow_for(job))

    def note_reservation(self, job: Job, awaited: Iterable[Task]) -> None:
        """Set a job's `has_new_chance` if all pods whose end its reservation awaits are in the job's own queue."""
        if job.scale_up is not None and all(task.job and task.job.queue is job.queue for task in awaited):
            job.scale_up.has_new_chance = True

    def _restore(self, job: Job) -> None:
        """Resume the previous leader's attempt from the status of a job's pods, so the job's nodes are held at once."""
        message, domain = last_reported(job)
        if message is None or job.queue is None:
            return
        ssn, state, shortfall = self._ssn, self._state_of(job), Shortfall(self._ssn, job)
        _describe(state, shortfall)
        self._begin(job, state)
        if message is messages.NODES_ORDERED:
            state.domain, state.granted = domain, shortfall.needed
            self._confirm(job, state)
        else:
            state.is_confirmed, state.asked_at = True, ssn.now - ssn.cache.options.node_wait_s  # nodes may still come
            state.fail("too few nodes came before the scheduler restarted", ssn.steady, was_refused=True)
            state.peaks, state.has_pool = {}, message is messages.POOL_TOO_SMALL

    def _state_of(self, job: Job) -> ScaleUp:
        state, has_started = job.scale_up, job.has_started()
        if state is None or state.has_started != has_started:
            state = job.scale_up = self._states[job] = ScaleUp(has_started=has_started)
        return state

    def _drop(self, job: Job) -> None:
        job.scale_up = None
        self._states.pop(job, None)
        self.line.leave(job)
        self.awaiting.pop(job, None)
        self._ssn.cache.autoscaler.request_pods.want(job, [])

    # ------------------------------------------------------------------ jobs that have not changed

    def _check_jobs(self) -> None:
        ssn, autoscaler = self._ssn, self._ssn.cache.autoscaler
        autoscaler.expire_answers()
        changed = [pool.labels for pool in autoscaler.found.pools if self._pools and pool not in self._pools]
        self._pools = autoscaler.found.pools or self._pools
        spare = SpareNodes(ssn, self._states)
        with_pool = {state.task.form for state in self._states.values() if state.has_pool and state.task is not None}
        exhausted: set[int] = set()
        for job, state in self._states.items():
            state.has_pool = state.task is not None and state.task.form in with_pool
            if changed and any(could_use(state.task, labels) for labels in changed):
                state.refused_domains.clear()
                state.headroom, state.sizes = None, {}
                state.expect_room()
            if state.task is not None and (keeps_arrivals(job) or not state.asks):
                self._observe(job, state, self._rooms.of(ssn, job, state.task, state.label))
            if state.cause:
                spare.offer(job, state)
            if state.cause and not state.awaits_spare:
                forget_outdated_failure(ssn, job, state)
            if state.due <= ssn.steady or (job.reserved is not None and state.asks != self._asks(job, state)):
                ssn.cluster_state.touched[job.key] = job
            if (
                state.cause
                and state.task is not None
                and job.queue is not None
                and job.queue.obj.spec.guarantee.resource
            ):
                exhausted.update(refused_guarantees(ssn, job, state, self._rooms.of(ssn, job, state.task, "")))
        full = [state.task for state in self._states.values() if state.headroom == 0 and state.task is not None]
        self._at_maximum = list({task.form: task for task in full}.values())
        if self._has_stopped:
            self._pass_turns()
        if exhausted != autoscaler.exhausted:
            autoscaler.exhausted = frozenset(exhausted)
            ssn.committed()
        autoscaler.expected = frozenset()
        for state in self.awaiting.values():
            self._expect(state)

    def _pass_turns(self) -> None:
        """Let jobs that a capability blocked ask for nodes before jobs that the autoscaler has refused. Otherwise the
        refused requests would fill the capability for ever."""
        self._has_stopped, touched = False, self._ssn.cluster_state.touched
        for job in new_turns(self._states, self._at_maximum, self._ssn.steady):
            touched.pop(job.key, None)
            touched[job.key] = job

    def _observe(self, job: Job, state: ScaleUp, room: Room) -> None:
        if not state.is_open:
            follow_pause(self._ssn, job, state, room)
        elif not state.is_confirmed and (room.newest >= state.asked_at or has_silent_order(self._ssn, state)):
            self._confirm(job, state)
            state.due = 0.0
        elif state.label and not state.domain:
            state.due = 0.0  # its first node may have shown a domain

    def _expect(self, state: ScaleUp) -> None:
        autoscaler = self._ssn.cache.autoscaler
        if state.task is not None and (state.is_confirmed or autoscaler.adds_nodes_for(state.task)):
            autoscaler.expected |= {is_gpu(dearest_resource(state.task))}

    # ------------------------------------------------------------------ one job

    def judge(self, job: Job) -> None:
        """Decide whether and how a job asks for nodes. Call at session close, before reading why the job waits."""
        if job in self._giving_way and job.pending:
            return
        ssn, requests = self._ssn, []
        if job.queue is None or not (job.pending or job.counts[PIPELINED] or job.counts[ALLOCATED]):
            self._drop(job)
            ssn.node_requests.withdraw(job)
        else:
            state = self._state_of(job)
            before = state.awaits, state.may_evict, state.is_denied, state.is_open
            requests = self._advance(job, state)
            self.awaiting.pop(job, None)
            if state.awaits:
                self.awaiting[job] = state
                self._expect(state)
            if (state.is_capped or state.is_denied) and ssn.cache.autoscaler.may_buy_for(job):
                self.line.join(job, state)
            else:
                self.line.leave(job)
            if not (state.asks or state.is_denied):
                ssn.node_requests.withdraw(job)
            if before != (state.awaits, state.may_evict, state.is_denied, state.is_open):
                self._has_stopped = self._has_stopped or not state.is_open
                ssn.reconsider(job)
                ssn.committed()
        ssn.cache.autoscaler.request_pods.want(job, requests + requests_to_keep(ssn, job))

    def _advance(self, job: Job, state: ScaleUp) -> list[NodeRequest]:
        ssn = self._ssn
        found = ssn.diagnoser.on_present_nodes(job, is_brief=True)
        is_over = bool(ssn.diagnoser.over_capabilities(job))
        if (job.pending_phase and not is_over) or not job.pending or found.code not in _OF_PLACEMENT:
            state.denial, state.is_capped = None, False
            state.rest()
            return []
        shortfall = Shortfall(ssn, job)
        _describe(state, shortfall)
        room = self._rooms.of(ssn, job, shortfall.task, shortfall.label)
        helps = not job.pending_phase and self._would_help(job, found, shortfall, room)
        denied = ssn.node_requests.ask(ssn, job) if helps else None
        is_held = any(cause.message is messages.HELD_FOR_PURCHASES for cause in found.causes)
        state.is_capped = not helps and (is_held or is_over)
        state.is_unhelped = not (helps or state.is_capped)
        state.denial = denied.why if denied and all(task.uid in denied.pods for task in shortfall.needed) else None
        if state.is_unhelped and state.is_open and state.is_confirmed:
            state.sizes.clear()
            self._fail(job, state, "the new nodes do not suit it", room)
        if state.is_capped or state.is_denied:  # its pool may have room by the time it asks
            state.answered_at = floor(ssn.now) - 1.0
        if not helps or state.is_denied:
            state.rest()
            return []
        self._update_attempt(job, state, shortfall, room, is_held=found.code == codes.HELD)
        if not state.asks:
            return []
        for name in job.reserved.nodes[:1] if job.reserved is not None and not state.is_open else ():
            state.domain = ssn.nodes[name].labels.get(state.label, "") if name in ssn.nodes else ""
        if not (state.domain and shortfall.has_choice):
            state.domain = shortfall.next_domain(room, state.refused_domains)
        asking = job.pending.values() if state.is_open else ()
        state.granted = [task for task in asking if denied is None or task.uid not in denied.pods]
        allowed = [task for task in shortfall.tasks if denied is None or task.uid not in denied.pods]
        return shortfall.requests(allowed, state.domain, state.refused_domains)

    def _update_attempt(self, job: Job, state: ScaleUp, shortfall: Shortfall, room: Room, *, is_held: bool) -> None:
        """Begin, continue or end a job's attempt to get nodes, and set `state.asks`. Call only if nodes would help."""
        ssn = self._ssn
        state.has_pool = state.has_pool or room.has_pool
        answers = Answers(ssn, job, state, shortfall)
        if not state.is_open and (not state.pause.lasts(ssn.steady) or (state.asks and answers.has_purchase)):
            self._begin(job, state)
            answers = Answers(ssn, job, state, shortfall)
        if state.is_open:
            self._follow(job, state, shortfall, answers, room)
        if not state.is_open:
            state.due = state.pause.until
        is_alone = len(shortfall.needed) == 1 and (not room.free or is_held)
        state.keeps_asking = is_alone and (state.was_refused or not state.is_confirmed)
        has_kept, state.asks = state.asks, self._asks(job, state)
        if has_kept and not state.asks and room.newest >= state.asked_at:
            state.uncharged_s += min(ssn.now - room.newest, ssn.cache.options.node_wait_s)
            state.charge(ssn.steady)

    def _would_help(self, job: Job, found: Diagnosis, shortfall: Shortfall, room: Room) -> bool:
        """Return whether an autoscaler might buy nodes that start a job."""
        ssn, autoscaler, task = self._ssn, self._ssn.cache.autoscaler, shortfall.task
        if not (ssn.cache.options.is_live or autoscaler.adds_nodes_for(task)):
            return False  # a trial gets no refusal
        if autoscaler.found.names == (CLUSTER_AUTOSCALER,) and (task.pod.spec.priority or 0) < _LOWEST_PRIORITY:
            return False
        if (layout := ssn.topology.request(job)) is not None and layout.flaw:
            return False
        if task.is_placeholder and not shortfall.can_request:
            return False
        buys_in_domain = bool(shortfall.label) or sum(room.free.values()) < shortfall.pods
        return all(
            cause.is_lack_of_nodes
            or (buys_in_domain and (cause.stage == codes.TOPOLOGY or cause.message is messages.DOMAIN_HELD))
            for cause in found.causes
        )

    def _asks(self, job: Job, state: ScaleUp) -> bool:
        """Return whether a job asks for nodes now. A job with a reservation may ask even after a failed attempt,
        because the reservation would be useless if other jobs bought the drained nodes."""
        if state.is_open or state.keeps_asking:
            return True
        if job.reserved is None or state.task is None or not state.cause or state.is_unhelped or state.is_denied:
            return False
        is_contested = next(rivals_of(state, self._states), None) is not None
        return is_contested or keeps_reserved_nodes(
            self._ssn, job, state, self._rooms.of(self._ssn, job, state.task, "")
        )

    def _fail(self, job: Job, state: ScaleUp, cause: str, room: Room, *, was_refused: bool = False) -> None:
        if not state.cause or state.is_confirmed:
            log.info("job %s has not got its nodes: %s", job.key, printable(cause))
        state.fail(cause, self._ssn.steady, was_refused=was_refused, empty_nodes=room.empty_nodes())
        follow_pause(self._ssn, job, state, room)
        self._check_at = self._ssn.steady  # check all jobs before this one may evict

    def _begin(self, job: Job, state: ScaleUp) -> None:
        ssn = self._ssn
        if not state.asks:  # an autoscaler does not repeat what it has told a previous leader
            state.answered_at = max(state.answered_at, floor(ssn.now) - (1.0 if state.cause else BACK_OFF.first_s))
        state.begin(ssn.steady, float(floor(ssn.now)), ssn.cache.options.node_wait_s, readiness.holding(job.counts))

    def _confirm(self, job: Job, state: ScaleUp) -> None:
        state.is_confirmed = state.awaits = state.has_pool = True
        self.awaiting[job] = state
        self._ssn.reconsider(job)

    def _follow(self, job: Job, state: ScaleUp, shortfall: Shortfall, answers: Answers, room: Room) -> None:
        """Continue an open attempt with the autoscaler's new answers, or end it on a refusal or at its deadline."""
        ssn, autoscaler = self._ssn, self._ssn.cache.autoscaler
        autoscaler.note_order(answers.ordered_at)
        if answers.has_purchase and not state.is_confirmed:
            self._confirm(job, state)
        if state.has_started and (running := readiness.holding(job.counts)) > state.running:
            state.running, state.deadline = running, ssn.steady + ssn.cache.options.node_wait_s
        state.due, state.refused_at = state.deadline, answers.refused_at if answers.refusal else -inf
        if shortfall.can_request and job in autoscaler.request_pods.failures:
            self._fail(job, state, autoscaler.request_pods.failures[job], room)
        elif ssn.steady >= state.deadline:
            note_size(state, room, answers)
            self._fail(job, state, f"its nodes were not ready within {wait_text(ssn.cache.options.node_wait_s)}", room)
            if _leave_domain(state, shortfall):
                self._begin(job, state)
        elif answers.refusal and self._may_be_revised(job, state, answers):
            state.due = 0.0
        elif answers.refusal:
            state.answered_at = answers.latest_at
            note_size(state, room, answers)
            if not _leave_domain(state, shortfall):
                state.peaks = {} if answers.is_for_main else None
                self._fail(job, state, f'the autoscaler says "{answers.refusal}"', room, was_refused=True)
                state.has_new_chance = answers.refused <= leaving_slots(ssn, shortfall.task)
        if state.awaits:
            self._limit_silence(job, state, shortfall.task, room)

    def _may_be_revised(self, job: Job, state: ScaleUp, answers: Answers) -> bool:
        """Return whether to ignore a refusal for now: it is under `SETTLE_S` old, or nodes are still coming and jobs
        ranked behind this gang may have caused it. An autoscaler gives its last nodes to pods in its own order."""
        if self._ssn.now < answers.refused_at + SETTLE_S:
            return True
        has_tried_all_domains = bool(state.refused_domains) and not state.domain
        if has_tried_all_domains or not (state.is_confirmed and keeps_arrivals(job) and answers.is_for_main):
            return False
        own, rivals = precedence(job, state), rivals_of(state, self._states)
        after = [other for other, its in rivals if its.asked_at <= answers.refused_at and precedence(other, its) > own]
        if sum([len(other.pending) for other in after]) >= answers.refused:
            state.contested_at = answers.latest_at
        return answers.latest_at <= state.contested_at and self._ssn.cache.autoscaler.is_growing()

    def _limit_silence(self, job: Job, state: ScaleUp, task: Task, room: Room) -> None:
        """Time out a job's wait for nodes if the autoscaler may never answer, because the pool is fixed or the pods
        seem to fit held nodes. Keep waiting if the nodes are held for a gang whose other nodes boot: the answer comes
        when that gang starts."""
        steady, autoscaler = self._ssn.steady, self._ssn.cache.autoscaler
        lacks_nodes = room.free.get(state.domain, 0.0) < state.pods or is_behind_arrivals(state, self.gangs)
        if lacks_nodes and (state.is_confirmed or autoscaler.adds_nodes_for(task)):
            state.due = min(state.due, steady + ANSWER_S)  # a node that arrives may be held for another job
        elif not state.is_confirmed and steady >= state.since + ANSWER_S:
            state.awaits, state.cause = False, "the autoscaler has ordered no node"
        elif state.is_confirmed and not autoscaler.is_growing():
            self._fail(job, state, "the autoscaler has ordered no further node", room, was_refused=True)
        else:
            state.due = min(state.due, (steady if state.is_confirmed else state.since) + ANSWER_S)


def _describe(state: ScaleUp, shortfall: Shortfall) -> None:
    state.task, state.pods, state.by_type = shortfall.task, shortfall.pods, shortfall.by_type
    state.label, state.is_steered = shortfall.label, shortfall.is_steered
    state.amounts = tuple(total_of([task.request for task in shortfall.needed]).items())
    state.barred_types = sorted(shortfall.pods_of_type)


def _leave_domain(state: ScaleUp, shortfall: Shortfall) -> bool:
    """Mark the topology domain that a job asked for as refused. Return whether the job may try another domain."""
    if not (shortfall.has_choice and state.domain):
        state.refused_domains.clear()
        return False
    state.refused_domains.add(state.domain)
    state.domain = ""
    return True
