"""A cluster in memory that answers every write of the scheduler, and checks itself after every step.

    cluster = Cluster(configuration(evicts="preempt"))
    cluster.node("n", cpu=1)
    cluster.gang("train", cpu=1)
    cluster.step()
    assert cluster.nodes_of("train") == ["n"]

Time is simulated, and nothing depends on the speed of the machine.
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, NamedTuple
from unittest import mock

import msgspec

from tests.matrix import writes
from tests.matrix.checker import check
from tests.matrix.controllers import Jobs, Kubelets, release_claims, report_pinned_cpus
from tests.matrix.objects import is_terminating, node_of, occupies_node
from tests.matrix.store import Store
from tests.support.verify import Inconsistent
from vcsched.answers.trials import plan, when
from vcsched.answers.trials.branch import Branch
from vcsched.conf.configuration import Configuration
from vcsched.kube.link import Event, Evict, Outbound

ANSWER_TIMEOUT_S = 600.0


class CacheCorrupted(Exception):
    """The cache differs from its recomputation."""


class Victim(NamedTuple):
    pod: str
    node: str


class Cluster(Store):
    """The store with its controllers, and the priority classes `low` and `high`. `victims` lists all evictions."""

    def __init__(self, configuration: Configuration) -> None:
        super().__init__(configuration)
        self.configuration = configuration
        self.jobs = Jobs(self)
        self.kubelets = Kubelets(self)
        self.victims: list[Victim] = []
        self.priority_class("low", 10)
        self.priority_class("high", 100)

    def step(self, seconds: float = 1, *, times: int = 1) -> None:
        """Let time pass and the controllers act, run a session, apply its writes, and check the result."""
        for _ in range(times):
            self.now += seconds
            self._run_controllers()
            known = len(self.writes)
            try:
                self.session()
            except Inconsistent as difference:
                raise CacheCorrupted(str(difference)) from difference
            self._answer(self.writes[known:])
            check(self)
            self.jobs.delete_succeeded_jobs()

    def settle(self) -> None:
        """Run long enough for evictions and their retries to end: 8 steps of a second, then 7 of half a minute."""
        self.step(times=8)
        self.step(30, times=7)

    def nodes_of(self, gang: str) -> list[str]:
        """Return the node of each pod of a gang that runs and is not terminating, sorted."""
        return sorted(node_of(pod) for pod in self.pods_of(gang) if occupies_node(pod) and not is_terminating(pod))

    def count_running(self, gangs: Iterable[str]) -> int:
        """Return how many of these gangs have a running pod."""
        return sum(1 for gang in gangs if self.nodes_of(gang))

    def count_pods_on_nodes(self) -> int:
        """Return how many pods hold resources on a node, terminating ones included."""
        return sum(1 for pod in self.of("Pod") if occupies_node(pod))

    def ask(self, question: Callable[..., Any], **args: Any) -> Any:
        """Answer `plan` or `when` in a forked process, as the daemon does, and return plain values.

        Their time limits are raised so that a busy machine gets the same answer. Both modules are never compiled.
        """
        with (
            mock.patch.object(plan, "TRIAL_S", ANSWER_TIMEOUT_S),
            mock.patch.object(when, "COURSE_S", ANSWER_TIMEOUT_S),
        ):
            branch = Branch(partial(question, self.cache, self.scheduler, args))
        return msgspec.to_builtins(branch.answer(ANSWER_TIMEOUT_S))

    def _run_controllers(self) -> None:
        """Claims and NUMA reports are updated before pods end, so they lag one step behind, as real ones do."""
        self.jobs.notice_terminating_pods()
        self.sync()
        release_claims(self)
        report_pinned_cpus(self)
        self.kubelets.run()
        self.jobs.replace_deleted_pods()
        self.jobs.end_due_jobs()

    def _answer(self, messages: list[Outbound]) -> None:
        """Apply writes, and then those that their results cause, such as the bind after a claim is reserved."""
        while messages:
            for write in messages:
                if isinstance(write, Evict):
                    self._note_victim(write)
                if not isinstance(write, Event):
                    self.cache.link.put(writes.apply(self, write))
            self.cache.drain()
            messages = self.cache.link.take()
            self.writes.extend(messages)

    def _note_victim(self, write: Evict) -> None:
        pod = self.find("Pod", write.name, write.namespace, write.uid)
        if pod is not None and not is_terminating(pod):
            self.victims.append(Victim(write.name, node_of(pod)))
