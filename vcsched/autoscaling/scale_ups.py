"""Decides which pending jobs ask an autoscaler for nodes. The module `attempts` decides for how long.

The decision is made when a session closes. A job may evict only once it is known that new nodes will not help it, so a
new job evicts nothing in its first session.
"""

from functools import partial
from math import floor, inf
from typing import TYPE_CHECKING, ClassVar, Final, override

from vcsched.autoscaling import attempts
from vcsched.autoscaling.capability_line import CapabilityLine
from vcsched.autoscaling.competing_requests import compete, could_use, keeps_arrivals, preemptors_of
from vcsched.autoscaling.growth import Growth
from vcsched.autoscaling.room import Room, Rooms
from vcsched.autoscaling.shortfall import Shortfall, requests_to_keep
from vcsched.framework.services import NodeScaling
from vcsched.kube.keys import GPU_PRODUCT
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.scale_up import Phase, ScaleUp
from vcsched.model.status import ALLOCATED, PIPELINED
from vcsched.model.waiting import codes, messages
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import costliest_resource, total_of
from vcsched.reporting.scale_ups import NODES_MAY_HELP

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.framework.session import Session
    from vcsched.kube.link import NodePool
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.diagnosis import Diagnosis
    from vcsched.policies.autoscaler.request_pods import NodeRequest
    from vcsched.queues.limits import Capability

LOOK_S: Final = 3.0
"""The interval at which the autoscaler's answers and the jobs' deadlines and pauses are checked."""
_OF_PLACEMENT: Final = (*NODES_MAY_HELP, codes.SHARE, codes.LIMIT, codes.PLUGIN, codes.UNMET)


class ScaleUps(NodeScaling):
    """Decides which pending jobs ask the autoscaler for nodes, and keeps their `Job.scale_up` across sessions and
    reloads.
    """

    is_on: ClassVar[bool] = True
    _ssn: Session

    def __init__(self) -> None:
        self._states: dict[Job, ScaleUp] = {}
        self.gangs: list[tuple[Job, ScaleUp]] = []  # the gangs for which this session holds nodes
        self._open: dict[Job, ScaleUp] = {}  # the jobs with an open attempt
        self.awaiting: dict[Job, ScaleUp] = {}  # as of the start of the session
        self._giving_way: list[Job] = []  # the gangs that do not start in this session
        self._rooms, self._growth = Rooms(), Growth()
        self.line = CapabilityLine(self._rooms, self.could_grow_for)
        self._check_at = -inf
        self._version: object = None  # of the nodes and pools at the last check
        self._at_maximum: list[Task] = []  # one refused pod of each form whose pool is full
        self._wanted: set[Capability] = set()  # the capabilities that keep an unpaused job from asking
        self._pools: tuple[NodePool, ...] = ()  # as last seen

    def begin(self, ssn: Session) -> None:
        """Start a session, and mark the jobs whose attempt or pause needs a check, so that `judge` runs for them."""
        self._ssn = ssn
        for job in ssn.cluster_state.departed.values():
            with ssn.isolate(job):
                self._drop(job)
        while self._giving_way:
            if (gang := self._giving_way.pop()) in self._states:
                ssn.reconsider(gang)
        before, self._version = self._version, (ssn.cluster_state.node_log.position, ssn.part(Autoscaler).found)
        if ssn.steady >= self._check_at or before != self._version:
            self._check_at = ssn.steady + LOOK_S
            self._check_jobs()
        self.awaiting = {job: state for job, state in self._open.items() if state.awaits}
        self.gangs = [(job, state) for job, state in self._open.items() if state.holds and keeps_arrivals(job)]

    def end(self, ssn: Session) -> None:
        """Drop the scale-up state of all jobs, because the autoscaler is gone."""
        self._ssn, self.gangs = ssn, []
        for job in ssn.cluster_state.jobs.values():
            self._drop(job)

    @override
    def may_evict(self, job: Job) -> bool:
        """Return whether a job may evict pods. A job that can expect new nodes waits for those instead."""
        state = job.scale_up
        if state is not None and (state.may_evict or state.awaits):
            return state.may_evict
        if state is not None and state.is_denied:
            return not any(other.queue is job.queue for other in self.awaiting)
        return bool(self._ssn.diagnoser.over_capabilities(job))

    def refuses_mixture(self, gang: Job, state: ScaleUp) -> bool:
        """If a gang's new nodes have mixed GPU types, make the gang ask for more nodes of a single type, and return
        True.

        Call this when the gang's last node is ready. Return False if the nodes of one type already suffice, or if the
        gang has asked for a single type before.

        Types get mixed because an autoscaler knows nothing of gangs, and turns to another type when a node group is
        full.
        """
        if state.task is None or state.types is not None or state.label or state.cause or gang.partially_bound:
            return False
        room = self._rooms.of(self._ssn, gang, state.task, GPU_PRODUCT)
        types = sorted({node.labels.get(GPU_PRODUCT, "") for node in room.bought} - {""})
        if len(types) < 2 or max(room.free.values()) >= state.pods or not is_gpu(costliest_resource(state.task)):
            return False
        attempts.ask_for_types(self._ssn, gang, state, sorted(types, key=room.free.__getitem__, reverse=True))
        return True

    def give_way(self, gang: Job) -> list[Job]:
        """Delay the start of a gang by one session, if other pending jobs might evict it right after its start.

        Call this when the gang's last node is ready. Return those other jobs, which may take the gang's nodes in this
        session. An empty list means that the gang is not delayed.
        """
        ssn, states = self._ssn, self._states
        if preemptors := preemptors_of(ssn, gang, states):
            self._giving_way.append(gang)
            for job in preemptors:
                if (state := states[job]).is_open and state.refusal and state.pods > states[gang].pods:
                    state.fail(state.refusal, ssn.steady)  # it needs victims too
                ssn.reconsider(job)
            ssn.wake_in(0.0)
        return preemptors

    @override
    def could_grow_for(self, job: Job) -> bool:
        """Return whether the autoscaler can be expected to add nodes for a job.

        The answer is False if a pool that the job might use has proved to be at its maximum size, even for another job.
        """
        task = None if job.scale_up is None else job.scale_up.task
        is_full = any(compete(task, full) for full in self._at_maximum)
        return not is_full and self._ssn.part(Autoscaler).may_buy_for(job)

    @override
    def has_order(self, job: Job) -> bool:
        """Return whether new nodes are ordered for a job or are likely to be, and its queue's capabilities allow it to
        ask for them.

        A likely order counts because an autoscaler does not report every order in an event.
        """
        state = job.scale_up
        return state is not None and state.has_turn and (state.is_ordered or self.could_grow_for(job))

    @override
    def note_reservation(self, job: Job, awaited: Iterable[Task]) -> None:
        """Let a job ask for nodes afresh, if its new reservation only waits for pods of its own queue to end.

        `awaited` are the pods that the reservation waits for. This applies only to a job that a queue capability keeps
        from asking. Its earlier failed attempts to get nodes are forgotten.
        """
        state, is_own = job.scale_up, all(task.job and task.job.queue is job.queue for task in awaited)
        if is_own and state is not None and state.cause and (state.is_capped or state.is_denied):
            self._forget(job, state)

    def _forget(self, job: Job, state: ScaleUp) -> None:
        state.answered_at = floor(self._ssn.now) - 1.0
        state.forget()
        self._ssn.reconsider(job)
        self._ssn.committed()

    def _state_of(self, job: Job) -> ScaleUp:
        state, has_started = job.scale_up, job.has_started()
        if state is None or state.has_started != has_started:
            state = job.scale_up = self._states[job] = ScaleUp(has_started=has_started)
        return state

    def _drop(self, job: Job) -> None:
        job.scale_up = None
        self._states.pop(job, None)
        self.line.leave(job)
        self._open.pop(job, None)
        self._ssn.part(Autoscaler).request_pods.want(job, [])

    # ------------------------------------------------------------------ jobs that have not changed

    def _check_jobs(self) -> None:
        ssn, autoscaler = self._ssn, self._ssn.part(Autoscaler)
        autoscaler.expire_answers()
        changed = [pool.labels for pool in autoscaler.found.pools if self._pools and pool not in self._pools]
        self._pools = autoscaler.found.pools or self._pools
        self._growth.update(ssn.cluster_state, ssn.now)
        with_pool = {state.task.form for state in self._states.values() if state.has_pool and state.task is not None}
        denied = [job for job, state in self._states.items() if state.is_denied and ssn.steady >= state.paused_until]
        self._wanted = {limit for job in denied for limit in ssn.limits.over(job)}
        exhausted: set[int] = set()
        for job, state in self._states.items():
            if (task := state.task) is None:
                continue
            with ssn.isolate(job):
                state.has_pool = task.form in with_pool
                if state.is_open:
                    self._observe(job, state, task)
                is_paused = state.cause and not state.is_open and (keeps_arrivals(job) or not state.asks)
                may_fit = is_paused and attempts.follow_pause(
                    ssn, job, state, self._rooms.of(ssn, job, task, state.label)
                )
                if may_fit or any(could_use(task, labels) for labels in changed):
                    self._forget(job, state)
                may_ask = job.reserved is not None or state.keeps_asking
                if state.due <= ssn.steady or (may_ask and state.asks != self._asks(job, state)):
                    ssn.cluster_state.touched[job.key] = job
                queue = job.queue if state.cause and job.queue and job.queue.obj.spec.guarantee.resource else None
                if queue is not None and sum(self._rooms.of(ssn, job, task, "").capacity.values()) >= state.pods:
                    exhausted.update(ssn.queue_table.guaranteed_columns(queue.row, task.request.items, state.pods))
        full = [state.task for state in self._states.values() if state.headroom == 0 and state.task is not None]
        self._at_maximum = list({task.form: task for task in full}.values())
        if exhausted != autoscaler.exhausted:
            autoscaler.exhausted = frozenset(exhausted)
            ssn.committed()

    def _observe(self, job: Job, state: ScaleUp, task: Task) -> None:
        """Update a job's open attempt with whether nodes are on their way and which have arrived."""
        ssn = self._ssn
        is_growing = self._growth.suits(ssn.cluster_state, task, is_refused=bool(state.refusal))
        room = self._rooms.of(ssn, job, task, state.label) if keeps_arrivals(job) else None
        attempts.observe(ssn, job, state, room, is_growing=is_growing)

    # ------------------------------------------------------------------ one job

    @override
    def judge(self, job: Job) -> None:
        """Decide whether and how a job asks for nodes. Call at session close, before reading why the job waits."""
        if job in self._giving_way and job.pending:
            return
        ssn, requests = self._ssn, []
        if job.queue is None or not (job.pending or job.counts[PIPELINED] or job.counts[ALLOCATED]):
            self._drop(job)
            ssn.node_requests.withdraw(job.key)
        else:
            state = self._state_of(job)
            before = state.awaits, state.may_evict, state.is_denied, state.is_open
            requests = self._advance(job, state)
            self._open.pop(job, None)
            if state.is_open:
                self._open[job] = state
            if (state.is_capped or state.is_denied) and ssn.part(Autoscaler).may_buy_for(job):
                self.line.join(job, state)
            else:
                self.line.leave(job)
            if not (state.asks or state.is_denied):
                ssn.node_requests.withdraw(job.key)
            if before != (state.awaits, state.may_evict, state.is_denied, state.is_open):
                if not (state.is_open or ssn.options.is_live):
                    self._check_at = ssn.steady  # no time passes between the sessions of a trial
                ssn.reconsider(job)
                ssn.committed()
        ssn.part(Autoscaler).request_pods.want(job, requests + requests_to_keep(ssn, job))

    def _advance(self, job: Job, state: ScaleUp) -> list[NodeRequest]:
        ssn = self._ssn
        found = ssn.diagnoser.on_present_nodes(job, is_brief=True)
        is_over = bool(ssn.diagnoser.over_capabilities(job))
        if (job.pending_phase and not is_over) or not job.pending or found.code not in _OF_PLACEMENT:
            state.denial, state.is_capped = None, False
            state.enter(Phase.IDLE)
            return []
        shortfall = Shortfall(ssn, job)
        state.task, state.pods, state.by_type = shortfall.task, shortfall.pods, shortfall.by_type
        state.label, state.is_steered = shortfall.label, shortfall.is_steered
        state.amounts = tuple(total_of([task.request for task in shortfall.needed]).items())
        state.barred_types = sorted(shortfall.pods_of_type)
        room = self._rooms.of(ssn, job, shortfall.task, shortfall.label)
        helps = not job.pending_phase and self._would_help(job, found, shortfall, room)
        denied = ssn.node_requests.ask(ssn, job) if helps else None
        is_held = any(cause.message is messages.HELD_FOR_PURCHASES for cause in found.causes)
        state.is_capped = not helps and (is_held or is_over)
        state.is_unhelped = not (helps or state.is_capped)
        state.denial = denied.why if denied and all(task.uid in denied.pods for task in shortfall.needed) else None
        if state.is_unhelped and state.holds:
            attempts.let_go(ssn, job, state, room, "the new nodes do not suit it")
        if state.is_capped or state.is_denied:  # its pool may have room by the time it asks
            state.answered_at = floor(ssn.now) - 1.0
        if not helps or state.is_denied:
            state.enter(Phase.IDLE)
            return []
        types = state.types
        self._update_attempt(job, state, shortfall, room, is_held=found.code == codes.HELD)
        if state.types != types:  # its shortfall is of the previous type
            return self._advance(job, state)
        if not state.asks:
            return []
        for name in job.reserved.nodes[:1] if job.reserved is not None and not state.is_open else ():
            state.domain = ssn.nodes[name].labels.get(state.label, "") if name in ssn.nodes else ""
        tried = set(filter(None, state.sizes)) if state.is_open else set()
        if not (state.domain and shortfall.has_choice):
            state.domain = shortfall.next_domain(room, tried)
        asking = job.pending.values() if state.is_open else ()
        state.granted = [task for task in asking if denied is None or task.uid not in denied.pods]
        allowed = [task for task in shortfall.tasks if denied is None or task.uid not in denied.pods]
        return shortfall.requests(allowed, room, state.domain, tried)

    def _update_attempt(self, job: Job, state: ScaleUp, shortfall: Shortfall, room: Room, *, is_held: bool) -> None:
        """Begin, continue or end a job's attempt to get nodes, and set `state.asks`. Call only if nodes would help."""
        ssn = self._ssn
        state.has_pool = state.has_pool or room.has_pool
        read_answers = partial(self._growth.read_answers, ssn.cluster_state, job, state, shortfall)
        if not state.is_open and (ssn.steady >= state.paused_until or (state.asks and read_answers())):
            attempts.begin(ssn, job, state)
        if state.is_open:
            if read_answers():
                state.enter(Phase.ORDERED)
            self._observe(job, state, shortfall.task)
            attempts.follow(ssn, job, state, shortfall, room)
            if not state.is_open:
                self._check_at = ssn.steady  # check all jobs before this one may evict
        if not state.is_open:
            state.enter(Phase.PAUSED)
            state.due = state.paused_until
        is_alone = len(shortfall.needed) == 1 and (not room.free or is_held)  # it can keep no node empty
        state.keeps_asking = is_alone and (bool(state.refusal) or not state.is_ordered)
        state.asks = self._asks(job, state)

    def _would_help(self, job: Job, found: Diagnosis, shortfall: Shortfall, room: Room) -> bool:
        """Return whether an autoscaler might buy nodes that start a job."""
        ssn, autoscaler, task = self._ssn, self._ssn.part(Autoscaler), shortfall.task
        if not (ssn.options.is_live or autoscaler.adds_nodes_for(task)):
            return False  # a trial gets no refusal
        if autoscaler.ignores(task):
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
        """Return whether a job asks the autoscaler for nodes now.

        A job asks during an attempt. In the pause after a failed attempt, two kinds of job may go on asking:

        - A job with a reservation, so that the autoscaler does not remove its empty reserved nodes.
        - A job that needs a single pod. It stops if another job waits to ask under the same queue capability, because
          requests that are never met would otherwise use up that capability for ever.
        """
        if state.is_open or (state.keeps_asking and self._wanted.isdisjoint(self._ssn.limits.over(job))):
            return True
        if job.reserved is None or state.task is None or not state.cause or state.is_unhelped or state.is_denied:
            return False
        room = self._rooms.of(self._ssn, job, state.task, "")
        return attempts.keeps_reserved_nodes(self._ssn, job, state, room)
