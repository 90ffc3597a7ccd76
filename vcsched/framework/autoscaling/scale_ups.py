"""When a pending job asks an autoscaler for nodes, and when it gives up.

An attempt fails when the autoscaler refuses, or at its deadline. The job then stops asking, so that nodes which it
cannot use are removed, and may evict. It asks again after a pause, or as soon as the pool may have room for it.
Jobs are judged when a session closes, so a new one evicts nothing in its first session.
"""

from __future__ import annotations

from math import floor, inf
from typing import TYPE_CHECKING, Final

from vcsched.cache.autoscaling.autoscaler import main_resource
from vcsched.framework.autoscaling.answers import SETTLE_S, Answers
from vcsched.framework.autoscaling.arrivals import precedence
from vcsched.framework.autoscaling.shortfall import Room, Shortfall, requests_to_keep, room_of
from vcsched.framework.reporting.needs import needs_of
from vcsched.framework.reporting.scale_ups import NODES_MAY_HELP, last_reported
from vcsched.kube.keys import CLUSTER_AUTOSCALER
from vcsched.model import readiness
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.scale_up import BACK_OFF, DAY_S, ScaleUp
from vcsched.model.status import ALLOCATED, PIPELINED
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.words import wait_text

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator

    from vcsched.cache.autoscaling.request_pods import NodeRequest
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.diagnosis import Diagnosis

LOOK_S: Final = 3.0
"""The interval at which answers, deadlines and pauses are checked."""
ANSWER_S: Final = 90.0
"""How long a job of a fixed pool waits for an answer. The Cluster Autoscaler takes 40 s for a pod with GPUs."""
_LOWEST_PRIORITY: Final = -10  # for which the Cluster Autoscaler buys by default
_OF_PLACEMENT: Final = (*NODES_MAY_HELP, codes.SHARE, codes.LIMIT, codes.PLUGIN, codes.UNMET)


class ScaleUps:
    """Keeps `Job.scale_up` of the pending jobs, over sessions and reloads. `awaiting` are those that await nodes."""

    _ssn: Session

    def __init__(self) -> None:
        self._states: dict[Job, ScaleUp] = {}
        self.awaiting: dict[Job, ScaleUp] = {}
        self._rooms: dict[Hashable, Room] = {}  # until the resources of a node change
        self._rooms_at: Hashable = None
        self._look_at = -inf
        self._nodes_at = -1
        self._limits = ""

    def begin(self, ssn: Session) -> None:
        """Start a session, and have the jobs judged in it that are due."""
        self._ssn = ssn
        if self._look_at == -inf:
            for job in list(ssn.cluster_state.pending_jobs().values()):
                self._restore(job)
        for job in ssn.cluster_state.departed.values():
            self._drop(job)
        before, self._nodes_at = self._nodes_at, ssn.cluster_state.node_log.position
        if ssn.steady >= self._look_at or before != self._nodes_at:
            self._look_at = ssn.steady + LOOK_S
            self._look()

    def end(self, ssn: Session) -> None:
        """Drop everything, because the autoscaler is gone."""
        self._ssn = ssn
        for job in ssn.cluster_state.jobs.values():
            self._drop(job)

    def may_evict(self, job: Job) -> bool:
        """Return whether a job has no nodes to wait for."""
        state = job.scale_up
        if state is not None and (state.may_evict or state.awaits):
            return state.may_evict
        if state is not None and state.is_denied:
            return not any(other.queue is job.queue for other in self.awaiting)
        return bool(self._ssn.diagnoser.over_capabilities(job, needs_of(job)))

    def _restore(self, job: Job) -> None:
        """Continue what a job's pods say of the previous leader, so that its nodes are held from the first session."""
        message, domain = last_reported(job)
        if message is None or job.queue is None:
            return
        ssn, state, shortfall = self._ssn, self._state_of(job), Shortfall(self._ssn, job)
        _describe(state, shortfall)
        self._begin(job, state)
        if message is messages.NODES_ORDERED:
            state.domain = domain
            self._confirm(job, state)
        else:
            state.is_confirmed, state.asked_at = True, ssn.now - ssn.cache.options.node_wait_s  # nodes may still come
            state.fail("too few nodes came before the scheduler restarted", ssn.steady, was_refused=True)
            _watch_pool(state, self._room(job, shortfall.task, state.label))

    def _state_of(self, job: Job) -> ScaleUp:
        state, has_started = job.scale_up, job.has_started()
        if state is None or state.has_started != has_started:
            state = job.scale_up = self._states[job] = ScaleUp(has_started=has_started)
        return state

    def _drop(self, job: Job) -> None:
        job.scale_up = None
        self._states.pop(job, None)
        self.awaiting.pop(job, None)
        self._ssn.cache.autoscaler.request_pods.want(job, [])

    def _room(self, job: Job, task: Task, label: str) -> Room:
        ssn = self._ssn
        if self._rooms_at != (at := (ssn.cluster_state.room_log.position, ssn.usable.pools())):
            self._rooms_at, self._rooms = at, {}
        key = task.form, ssn.usable.groups_of(job), ssn.cluster_state.health.runs_into(task), label
        if key not in self._rooms:
            self._rooms[key] = room_of(ssn, job, task, label)
        return self._rooms[key]

    # ------------------------------------------------------------------ jobs that have not changed

    def _look(self) -> None:
        ssn, autoscaler = self._ssn, self._ssn.cache.autoscaler
        autoscaler.expire_answers()
        before, self._limits = self._limits, autoscaler.found.limits or self._limits
        exhausted: set[int] = set()
        for job, state in self._states.items():
            if before not in ("", self._limits):
                state.refused_domains.clear()
                state.end_pause()
            if state.task is not None and (state.pods > 1 or not state.asks):
                self._observe(job, state, self._room(job, state.task, state.label))
            if state.due <= ssn.steady or (job.reserved is not None and state.asks != self._asks(job, state)):
                ssn.cluster_state.touched[job.key] = job
            if state.cause and job.queue is not None and job.queue.obj.spec.guarantee.resource:
                exhausted.update(self._guaranteed(job, state, job.queue.row))
        if exhausted != autoscaler.exhausted:
            autoscaler.exhausted = frozenset(exhausted)
            ssn.committed()
        autoscaler.expected = frozenset()
        for state in self.awaiting.values():
            self._expect(state)

    def _observe(self, job: Job, state: ScaleUp, room: Room) -> None:
        """Follow the nodes that come and go during an attempt or a pause."""
        has_arrived = room.newest >= state.asked_at
        if state.is_open:
            if has_arrived and not state.is_confirmed:
                self._confirm(job, state)
                state.due = 0.0
            elif state.label and not state.domain:
                state.due = 0.0  # its first node may have shown a domain
            return
        if has_arrived and state.uncharged_s:
            state.charge(self._ssn.steady)
            state.due = 0.0
        is_recent = self._ssn.now < state.asked_at + self._ssn.cache.options.node_wait_s
        state.has_new_nodes = (
            has_arrived and is_recent and state.is_confirmed and max(room.capacity.values(), default=0.0) >= state.pods
        )
        if state.has_new_nodes and job.deferral is not None and (at := job.deferral.latest or 0.0) > self._ssn.now:
            state.end_pause(self._ssn.steady + at - self._ssn.now)  # with these nodes it may evict then
        for domain in list(state.most):
            most = state.most[domain] = max(state.most[domain], room.capacity.get(domain, 0.0))
            used = room.used(domain)
            if used < state.used[domain] and most - used >= state.pods > room.free.get(domain, 0.0):
                state.domain, state.most = domain, {}
                state.end_pause()
                return

    def _guaranteed(self, job: Job, state: ScaleUp, row: int) -> list[int]:
        """Return the columns in which a job that would fit the nodes is within its queue's guarantee."""
        task, cells = state.task, self._ssn.queue_table.cells
        if task is None or sum(self._room(job, task, state.label).capacity.values()) < state.pods:
            return []
        wanted = [(column, amount * state.pods) for column, amount in task.request.items if amount]
        return [c for c, amount in wanted if cells.charged[c][row] + amount <= cells.guarantee[c][row]]

    def _expect(self, state: ScaleUp) -> None:
        autoscaler = self._ssn.cache.autoscaler
        if state.task is not None and (state.is_confirmed or autoscaler.adds_nodes_for(state.task)):
            autoscaler.expected |= {is_gpu(main_resource(state.task))}

    # ------------------------------------------------------------------ one job

    def judge(self, job: Job) -> None:
        """Decide whether and how a job asks for nodes. Call it when the session closes, before its reason is read."""
        ssn, requests = self._ssn, []
        if job.queue is None or not (job.pending or job.counts[PIPELINED] or job.counts[ALLOCATED]):
            self._drop(job)
        else:
            state = self._state_of(job)
            before = state.awaits, state.may_evict, state.is_denied, state.is_open
            requests = self._advance(job, state)
            self.awaiting.pop(job, None)
            if state.awaits:
                self.awaiting[job] = state
                self._expect(state)
            if not state.asks:
                ssn.node_requests.withdraw(job)
            if before != (state.awaits, state.may_evict, state.is_denied, state.is_open):
                ssn.reconsider(job)
                ssn.committed()
        ssn.cache.autoscaler.request_pods.want(job, requests + requests_to_keep(ssn, job))

    def _advance(self, job: Job, state: ScaleUp) -> list[NodeRequest]:
        ssn = self._ssn
        found = ssn.diagnoser.on_present_nodes(job, is_brief=True)
        if job.pending_phase or not job.pending or found.code not in _OF_PLACEMENT:
            state.is_denied = False
            state.rest()
            return []
        shortfall = Shortfall(ssn, job)
        _describe(state, shortfall)
        room = self._room(job, shortfall.task, shortfall.label)
        helps = self._would_help(job, found, shortfall, room)
        denied = ssn.node_requests.ask(ssn, job) if helps else None
        state.is_unhelped = not helps and not ssn.diagnoser.over_capabilities(job, needs_of(job))
        state.is_denied = denied is not None and all(task.uid in denied.pods for task in shortfall.needed)
        if state.is_unhelped and state.is_open and state.is_confirmed:
            state.fail("the new nodes do not suit it", ssn.steady)
            self._observe(job, state, room)
        if not helps or state.is_denied:
            state.rest()
            return []
        answers = Answers(ssn, job, state, shortfall)
        if not state.is_open and (not state.pause.lasts(ssn.steady) or (state.asks and answers.has_purchase)):
            self._begin(job, state)
            answers = Answers(ssn, job, state, shortfall)
        if state.is_open:
            self._follow(job, state, shortfall, answers, room)
        if not state.is_open:
            state.due = state.pause.until
        is_alone = len(shortfall.needed) == 1 and (not room.free or found.code == codes.HELD)
        state.keeps_asking = is_alone and (state.was_refused or not state.is_confirmed)
        has_kept, state.asks = state.asks, self._asks(job, state)
        if has_kept and not state.asks and room.newest >= state.asked_at:
            state.uncharged_s += min(ssn.now - room.newest, ssn.cache.options.node_wait_s)
            state.charge(ssn.steady)
        if not state.asks:
            return []
        if (
            job.reserved is not None
            and not state.is_open
            and (node := ssn.nodes.get(min(job.reserved.nodes, default="")))
        ):
            state.domain = node.labels.get(state.label, "")
        if not (state.domain and shortfall.has_choice):
            state.domain = shortfall.next_domain(room, state.refused_domains)
        allowed = [task for task in shortfall.tasks if denied is None or task.uid not in denied.pods]
        return shortfall.requests(allowed, state.domain, state.refused_domains)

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
        """Return whether a job asks. During a pause, a reservation keeps its empty nodes if its start is near, or
        others would buy them. One that would end without them keeps them for one wait, or for good after a day."""
        if state.is_open or state.keeps_asking:
            return True
        if job.reserved is None or not state.cause or state.is_unhelped or state.is_denied:
            return False
        now, wait_s = self._ssn.now, self._ssn.cache.options.node_wait_s
        needs_them = state.task is not None and self._room(job, state.task, "").used("") < state.pods
        if needs_them and (now < state.asked_at + wait_s or now > job.created + DAY_S):
            return True
        return (job.reserved.at <= now + wait_s and not job.reserved_by_guess) or any(
            True for _ in self._rivals(job, state)
        )

    def _rivals(self, job: Job, state: ScaleUp) -> Iterator[tuple[Job, ScaleUp]]:
        """Yield the other jobs that ask for nodes with the same resource and GPU types."""
        for other, theirs in self._states.items():
            if other is not job and (theirs.is_open or theirs.keeps_asking) and _compete(state.task, theirs.task):
                yield other, theirs

    def _begin(self, job: Job, state: ScaleUp) -> None:
        ssn = self._ssn
        if not state.asks:  # an autoscaler does not repeat what it has told a previous leader
            state.answered_at = floor(ssn.now) - (1.0 if state.cause else BACK_OFF.first_s)
        state.begin(ssn.steady, float(floor(ssn.now)), ssn.cache.options.node_wait_s, readiness.holding(job.counts))

    def _confirm(self, job: Job, state: ScaleUp) -> None:
        state.is_confirmed = state.awaits = True
        self.awaiting[job] = state
        self._ssn.reconsider(job)

    def _follow(self, job: Job, state: ScaleUp, shortfall: Shortfall, answers: Answers, room: Room) -> None:
        """Go on with an attempt, or end it."""
        ssn, autoscaler = self._ssn, self._ssn.cache.autoscaler
        if answers.has_purchase and not state.is_confirmed:
            self._confirm(job, state)
        if state.has_started and (running := readiness.holding(job.counts)) > state.running:
            state.running, state.deadline = running, ssn.steady + ssn.cache.options.node_wait_s
        state.due = state.deadline
        if shortfall.can_request and job in autoscaler.request_pods.failures:
            state.fail(autoscaler.request_pods.failures[job], ssn.steady)
        elif ssn.steady >= state.deadline:
            state.fail(f"its nodes were not ready within {wait_text(ssn.cache.options.node_wait_s)}", ssn.steady)
            self._observe(job, state, room)
            if _leave_domain(state, shortfall):
                self._begin(job, state)
        elif answers.refusal and self._may_be_revised(job, state, answers):
            state.due = 0.0
        elif answers.refusal:
            state.answered_at = answers.latest_at
            if not _leave_domain(state, shortfall):
                state.fail(f'the autoscaler says "{answers.refusal}"', ssn.steady, was_refused=True)
                if answers.is_for_main:
                    _watch_pool(state, room)
        if state.awaits:
            self._limit_silence(state, shortfall.task, room)

    def _may_be_revised(self, job: Job, state: ScaleUp, answers: Answers) -> bool:
        """Return whether a refusal does not count yet. An autoscaler divides its last nodes among pods in its own
        order, so one says little while nodes are coming and jobs ask that would get them after this gang."""
        if self._ssn.now < answers.refused_at + SETTLE_S:
            return True
        if not (state.is_confirmed and state.pods > 1 and answers.is_for_main):
            return False
        own, rivals = precedence(job, state), self._rivals(job, state)
        after = [other for other, its in rivals if its.asked_at <= answers.refused_at and precedence(other, its) > own]
        if sum([len(other.pending) for other in after]) >= answers.refused:
            state.contested_at = answers.latest_at
        return answers.latest_at <= state.contested_at and self._ssn.cache.autoscaler.is_growing()

    def _limit_silence(self, state: ScaleUp, task: Task, room: Room) -> None:
        """End the wait of a job that may get no answer: its pool is fixed, or its pods seem to fit held nodes."""
        steady, autoscaler = self._ssn.steady, self._ssn.cache.autoscaler
        if room.free.get(state.domain, 0.0) < state.pods and (state.is_confirmed or autoscaler.adds_nodes_for(task)):
            return
        if not state.is_confirmed and steady >= state.since + ANSWER_S:
            state.awaits, state.cause = False, "the autoscaler has ordered no node"
        elif state.is_confirmed and not autoscaler.is_growing():
            state.fail("the autoscaler has ordered no further node", steady, was_refused=True)
        else:
            state.due = min(state.due, (steady if state.is_confirmed else state.since) + ANSWER_S)


def _describe(state: ScaleUp, shortfall: Shortfall) -> None:
    state.task, state.pods, state.by_type = shortfall.task, shortfall.pods, shortfall.by_type
    state.label, state.is_steered = shortfall.label, shortfall.is_steered


def _watch_pool(state: ScaleUp, room: Room) -> None:
    """Record the size and use of a pool that is at its maximum."""
    state.most, state.used = dict(room.capacity), {domain: room.used(domain) for domain in room.capacity}


def _leave_domain(state: ScaleUp, shortfall: Shortfall) -> bool:
    """Give up the domain that was chosen, and return whether another one may be left to try."""
    if not (shortfall.has_choice and state.domain):
        state.refused_domains.clear()
        return False
    state.refused_domains.add(state.domain)
    state.domain = ""
    return True


def _compete(one: Task | None, other: Task | None) -> bool:
    if one is None or other is None or main_resource(one) != main_resource(other):
        return False
    selector = one.form.spec.node_selector
    if any(selector.get(key, value) != value for key, value in other.form.spec.node_selector.items()):
        return False
    ours, theirs = one.request.types, other.request.types
    return ours is None or theirs is None or not (ours.scope and theirs.scope and ours.scope.isdisjoint(theirs.scope))
