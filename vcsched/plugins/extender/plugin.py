"""The extender plugin, which registers each configured verb at its extension point (spec 06 §8).

A job waits while the extender's answer about it is missing, and is retried when an answer arrives. If the call has
failed and `extender.ignorable` is set, the job goes on without the answer. A job that the extender has refused is
retried every `RETRY_S` seconds, because the answer may change. Trials and replays make no calls.
"""

from collections.abc import Hashable, Sequence
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Any, override

from vcsched.framework.plugin import ABSTAIN, EVICT, PERMIT, REJECT, Ask, Fit, Ledger, Op, Plugin, Refused
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.kube.printable import printable
from vcsched.model import podflags, readiness
from vcsched.model.waiting import codes
from vcsched.model.waiting.blocked import RETRY_S
from vcsched.model.waiting.notes import Why
from vcsched.plugins.extender.conversation import Conversation
from vcsched.plugins.extender.endpoint import Endpoint, NoAnswer
from vcsched.plugins.extender.nodes import NodeAnswers
from vcsched.plugins.extender.protocol import VERBS, Handled, Overused, Ready, Vote

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Pod
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

_AHEAD = 32  # pods of a gang that a slow extender is asked about at once


class Extender(Plugin):
    name = "extender"

    _talk: Conversation

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._prefix = args.str("extender.urlPrefix", about="URL to which the verbs are appended.").rstrip("/")
        about = "Time limit of a call; 0s is none."
        self._timeout_s = args.duration_s("extender.httpTimeout", "1s", about=about, may_be_zero=True)
        about = "How long a session waits for an answer. A slower one is used by a later session."
        self._wait_s = args.duration_s("extender.sessionWait", "100ms", about=about)
        about = "When a call fails, go on without the extender. Otherwise the job waits."
        self._is_ignorable = args.bool("extender.ignorable", False, about=about)
        about = "Ask only about pods that name one of these resources; all pods if empty."
        self._managed = frozenset(args.names("extender.managedResources", about=about))
        paths = {verb: args.str(f"extender.{verb}Verb", about=f"Path that {does}.") for verb, does in VERBS.items()}
        self._verbs = {verb: path for verb, path in paths.items() if path}
        if self._verbs and not self._prefix.startswith(("http://", "https://")):
            args.unusable("extender.urlPrefix", self._prefix, "a URL such as http://extender:8080", "")
        self._evaluates_nodes = "predicate" in self._verbs or "prioritize" in self._verbs
        self._endpoint: Endpoint | None = None
        self._answers = NodeAnswers()
        self._changes = -1  # `ClusterState.changes` at the end of the last session
        self._retry_at: float | None = None
        self._has_vetoed = False
        self._overuse: dict[Queue, str] = {}  # why each queue was last called overused
        self._unready: set[Job] = set()  # that had their minimum, and were still not allowed to start

    @override
    def open(self, ssn: Session) -> None:
        blocks, verbs = ssn.compat.extender_blocks, self._verbs
        endpoint = self._endpoint = self._endpoint or Endpoint(
            self._prefix, self._timeout_s, self._wait_s, blocks=blocks
        )
        self._talk = Conversation(ssn, endpoint, verbs if ssn.options.is_live else {}, is_ignorable=self._is_ignorable)
        if not self._talk.verbs:
            return
        has_changed = self._changes != ssn.cluster.changes
        if endpoint.collect(ssn.steady) or (self._retry_at is not None and self._retry_at <= ssn.steady):
            self._retry_at = None
            ssn.committed()
            if self._has_vetoed:  # the victim search skips nodes whose pods are unchanged
                self._has_vetoed = False
                ssn.wake_in(0.0)
        if has_changed or blocks:
            self._talk.begin()
        self._answers.clear()
        self._overuse.clear()
        self._unready = {job for job in self._unready if job.attached}
        self._register(ssn)

    def _register(self, ssn: Session) -> None:
        verbs, answers, blocks = self._verbs, self._answers, ssn.compat.extender_blocks
        if self._evaluates_nodes or "allocateFunc" in verbs:
            ssn.pre_predicate.add(self, self.examine)
        if "predicate" in verbs:
            ssn.predicate.add(self, vector=answers.refuse, applies=self.applies, version=answers.version)
        if "prioritize" in verbs:
            ssn.batch_node_order.add(self, answers.score, reads="candidates", applies=self.applies)
        traits = VictimPolicyTraits(is_final=not blocks, vetoes=not blocks)
        for verb, point in (("preemptable", ssn.preemptable), ("reclaimable", ssn.reclaimable)):
            if verb in verbs:
                point.add(self, partial(self.victims, verb), traits)
        if "jobReady" in verbs:
            ssn.job_ready.add(self, self.is_ready)
            for point in () if blocks else (ssn.preemptable, ssn.reclaimable):
                point.protect(self, self.unless_unready)
        if "queueOverused" in verbs:
            ssn.overused.add(self, self.is_overused, why=self.why_overused)
        if "jobEnqueueable" in verbs:
            ssn.job_enqueueable.add(self, self.vote)
        if "jobEnqueued" in verbs:
            ssn.job_enqueued.add(self, self.admitted)
        if "allocateFunc" in verbs or "deallocateFunc" in verbs:
            ssn.ledgers.add(self, _Events(self, self._talk))

    @override
    def close(self, ssn: Session) -> None:
        self._talk.end()
        self._answers.clear()
        self._changes = ssn.cluster.changes
        if self._talk.was_refused and self._retry_at is None:
            self._retry_at = ssn.steady + RETRY_S

    # ------------------------------------------------------------------ pods

    def is_managed(self, pod: Pod) -> bool:
        """Return whether the extender is asked about a pod, according to `extender.managedResources`."""
        managed = self._managed
        return not managed or any(
            not (managed.isdisjoint(container.resources.requests) and managed.isdisjoint(container.resources.limits))
            for container in (*pod.spec.containers, *pod.spec.init_containers)
        )

    @override
    def shape_key(self, pod: Pod) -> Hashable:
        """Return the key of the pod's job if the extender filters or scores nodes for the pod, or else None.

        The key gives each job its own shapes, so that jobs do not share cached filter results. The extender may decide
        by any property of a job.
        """
        return (
            (podflags.job_key(pod) or podflags.bare_group_name(pod))
            if self._evaluates_nodes and self.is_managed(pod)
            else None
        )

    def applies(self, ask: Ask) -> bool:
        return self.is_managed(ask.task.pod)

    def examine(self, task: Task) -> Fit | None:
        """Fetch the extender's answers before a task's node search. Return an error if it must wait, or None."""
        talk = self._talk
        if not self.is_managed(task.pod):
            return None
        missing = self._answers.examine(talk, task) if self._evaluates_nodes else talk.endpoint.check()
        if missing is None or talk.ignores(missing):
            return None
        talk.was_refused = True
        if missing.is_pending and self._evaluates_nodes and task.job is not None and talk.endpoint.check() is None:
            others = [other for other in task.job.pending.values() if other is not task and not other.gated]
            for other in islice([other for other in others if self.is_managed(other.pod)], _AHEAD):
                self._answers.examine(talk, other)
        return Fit.error(missing.text)

    def victims(self, verb: str, evictor: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates that the extender allows as victims, and its vote. It cannot add other pods."""
        talk = self._talk
        if not self.is_managed(evictor.pod):
            return (), ABSTAIN

        def body() -> Any:
            return {"evictor": talk.documents.task(evictor), "evictees": [talk.documents.task(t) for t in candidates]}

        answer = talk.ask_one(verb, Vote, (evictor.uid, frozenset(task.uid for task in candidates)), body)
        if isinstance(answer, NoAnswer):
            if not talk.ignores(answer):
                talk.was_refused = self._has_vetoed = True
            return (), ABSTAIN if talk.ignores(answer) and not talk.ssn.compat.extender_blocks else REJECT
        named = {victim.uid for victim in answer.victims or ()}
        if len(named) < len(candidates):
            talk.was_refused = self._has_vetoed = True
        return [task for task in candidates if task.uid in named], answer.status

    # ------------------------------------------------------------------ jobs and queues

    def vote(self, job: Job) -> int:
        talk = self._talk
        answer = talk.ask_one("jobEnqueueable", Vote, job.key, partial(self._job, job))
        if isinstance(answer, NoAnswer) and talk.ignores(answer):
            return PERMIT if talk.ssn.compat.extender_blocks else ABSTAIN
        if isinstance(answer, Vote) and answer.status >= ABSTAIN:
            return answer.status
        self._refuse(job, answer, "the extender does not admit it")
        return REJECT

    def admitted(self, job: Job) -> None:
        self._talk.tell("jobEnqueued", None, partial(self._job, job))

    def is_ready(self, job: Job) -> bool:
        talk = self._talk
        answer = talk.ask_one("jobReady", Ready, (job.key, readiness.ready(job.counts)), partial(self._job, job))
        is_ready = (
            answer.status if isinstance(answer, Ready) else talk.ignores(answer) != talk.ssn.compat.extender_blocks
        )
        if is_ready:
            self._unready.discard(job)
            if job.refusal is not None and job.refusal.stage == codes.PLUGIN:
                job.refusal = None
        elif job.is_ready():
            self._unready.add(job)
            self._refuse(job, answer, "the extender says that it is not ready")
        return is_ready

    def unless_unready(self, evictor: Task, candidates: Sequence[Task]) -> Sequence[Task]:
        """Return the candidates, or none of them if the extender's `jobReady` keeps the evictor's job from starting.

        Such a job had nodes for its whole minimum, so victims would not help it. It would keep evicting for ever.
        """
        return () if evictor.job in self._unready else candidates

    def is_overused(self, queue: Queue) -> bool:
        talk = self._talk
        answer = talk.ask_one("queueOverused", Overused, queue.name, lambda: {"queue": talk.documents.queue(queue)})
        if not (answer.overused if isinstance(answer, Overused) else not talk.ignores(answer)):
            return False
        talk.was_refused = True
        self._overuse[queue] = (
            answer.text if isinstance(answer, NoAnswer) else f"the extender calls queue {queue.name} overused"
        )
        return True

    def why_overused(self, queue: Queue) -> Why:
        return Why(codes.PLUGIN, self._overuse[queue])

    def _job(self, job: Job) -> Any:
        return {"job": self._talk.documents.job(job)}

    def _refuse(self, job: Job, answer: object, otherwise: str) -> None:
        self._talk.was_refused = True
        self._talk.ssn.refusals.of_job(job, codes.PLUGIN, answer.text if isinstance(answer, NoAnswer) else otherwise)
        self._talk.ssn.retry_on(job, None)


class _Events(Ledger):
    """A ledger that notifies the extender of each placement and eviction, and of each undo."""

    def __init__(self, plugin: Extender, talk: Conversation) -> None:
        self._plugin = plugin
        self._talk = talk

    @override
    def apply(self, op: Op, again: Any = None) -> None:
        answer = self._tell("deallocateFunc" if op.kind == EVICT else "allocateFunc", op.task)
        refusal = answer.error_message if isinstance(answer, Handled) else ""
        if isinstance(answer, NoAnswer) and not (answer.is_pending or self._talk.is_ignorable):
            refusal = answer.text
        if refusal and op.kind != EVICT:
            self._talk.was_refused = True
            sentence = f"the extender refuses pod {op.task.key} on node {op.node.name}: {printable(refusal[:200])}"
            self._talk.ssn.refusals.of_job(op.task.job, codes.PLUGIN, sentence)
            self._talk.ssn.retry_on(op.task.job, None)
            raise Refused(sentence)

    @override
    def undo(self, op: Op, token: Any) -> None:
        self._tell("allocateFunc" if op.kind == EVICT else "deallocateFunc", op.task)

    def _tell(self, verb: str, task: Task) -> Handled | NoAnswer | None:
        if not self._plugin.is_managed(task.pod):
            return None
        return self._talk.tell(verb, Handled, lambda: {"task": self._talk.documents.task(task)})
