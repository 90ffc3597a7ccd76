"""tdm: revocable zones, whose nodes accept only pods that may be evicted, and only for some hours.

The node label `volcano.sh/revocable-zone` names the zone, and the argument `tdm.revocable-zone.<zone>` sets its hours.
Outside these hours the shuffle action evicts the pods there, a few at a time. A zone whose hours cannot be read accepts
no pods, and none are evicted from it.
"""

from collections.abc import Hashable, Sequence
from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import PERMIT, REJECT, UNRESOLVABLE, Ask, Nodes, Plugin, Verdict, compare
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.kube.keys import REVOCABLE_ZONE
from vcsched.model import podflags
from vcsched.model.gotext import parse_duration
from vcsched.model.status import PENDING, RUNNING
from vcsched.plugins.tdm.disruption import within_budgets
from vcsched.plugins.tdm.window import Window, WindowError, parse_window

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.api import Pod
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_ZONE = "tdm.revocable-zone."
_PERIOD = "tdm.evict.period"
_SCORE = 100.0


class Tdm(Plugin):
    name = "tdm"

    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._raw: dict[str, str] = {}
        self._windows: dict[str, Window] = {}
        self._flaws: dict[str, str] = {}
        about = "The hours in which nodes of this revocable zone take preemptable pods, such as 22:00-6:00."
        args.declare(f"{_ZONE}<zone>", "string", "", about)
        for key in args:
            if _ZONE in key:
                self._read_zone(key.replace(_ZONE, "", 1), key)
        self._period = self._read_period()
        self._evicted_at = -np.inf
        self._closed: dict[str, str] = {}  # zone -> why it accepts no pods now

    def _read_zone(self, zone: str, key: str) -> None:
        text = self.args.str(key)
        self._raw[zone] = text
        try:
            self._windows[zone] = parse_window(text)
        except WindowError as error:
            self._flaws[zone] = str(error)
            self.args.unusable(key, text, "hours such as 22:00-6:00; the zone takes no pods", None)

    def _read_period(self) -> float:
        text = self.args.str(_PERIOD, "1m", about="Pause between two rounds of evictions from closed zones.")
        period = parse_duration(text)
        return self.args.unusable(_PERIOD, text, "a duration such as 1m", 60.0) if period is None else period

    @override
    def shape_key(self, pod: Pod) -> Hashable:
        return podflags.revocable_zone(pod.metadata)

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        self._closed = {**self._flaws}
        for zone, window in self._windows.items():
            if not window.is_open(ssn.now):
                self._closed[zone] = f"current time beyond revocable zone {zone}:{self._raw[zone]}"
            ssn.wake_at(window.next_change(ssn.now))
        ssn.predicate.add(self, vector=self.refuse, reads="pods", version=self.hours_and_nodes)
        ssn.node_order.add(self, vector=self.prefer, reads="node", version=self.hours)
        ssn.preemptable.add(self, self.of_ordinary_nodes, VictimPolicyTraits(judges_alike=True))
        ssn.victim_tasks.add(self, self.overdue)
        ssn.job_order.add(
            self, lambda a, b: compare(a.preemptable, b.preemptable), key=lambda job: job.preemptable, lasts=True
        )
        ssn.job_pipelined.add(self, lambda job: PERMIT if job.is_pipelined() else REJECT)
        ssn.job_starving.add(self, is_starving)

    # ------------------------------------------------------------------ nodes

    def obstacle(self, zone: str) -> str:
        """Return why a revocable zone accepts no pods now, or ""."""
        if zone in self._raw:
            return self._closed.get(zone, "")
        return f"revocable zone {zone} not support"

    def hours(self, ask: Ask) -> Hashable:
        """Return the revocable zones that are closed now. Cached filter results and scores last until they change."""
        return frozenset(self._closed)

    def hours_and_nodes(self, ask: Ask) -> Hashable:
        return self.hours(ask), self._ssn.cluster.node_log.position

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes of revocable zones, unless the pod has opted in and the zone is within its hours."""
        zones = nodes.label(REVOCABLE_ZONE)
        allowed = may_be_revoked(ask.task)
        for zone in {zone for zone in zones.values if zone}:
            reason = self.obstacle(zone) or ("" if allowed else "not allow to dispatch to revocable node")
            if reason:
                verdict.fail(zones.where(lambda z, zone=zone: z == zone), reason, UNRESOLVABLE)  # type: ignore[misc]

    def prefer(self, ask: Ask, nodes: Nodes) -> Any:
        """Score the nodes of open revocable zones with 100 for a pod that may use them; all other scores are 0."""
        if not may_be_revoked(ask.task):
            return np.zeros(nodes.k)
        return nodes.label(REVOCABLE_ZONE).map(lambda zone: _SCORE if zone and not self.obstacle(zone) else 0.0)

    # ------------------------------------------------------------------ victims

    def of_ordinary_nodes(self, preemptor: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates that the preemptor may evict, and the plugin's vote.

        These are the preemptable pods outside revocable zones, as far as their jobs' disruption budgets allow. A
        preemptor gets no victims if it is preemptable itself, or may run in revocable zones.
        """
        if preemptor.preemptable or may_be_revoked(preemptor):
            return (), REJECT
        found = (
            task
            for task in candidates
            if task.preemptable
            and task.status == RUNNING
            and task.node is not None
            and not task.node.labels.get(REVOCABLE_ZONE)
        )
        return within_budgets(found), PERMIT

    def overdue(self, tasks: Sequence[Task]) -> list[Task]:
        """Return the preemptable pods to evict from zones whose hours are over, at most once per eviction period."""
        ssn = self._ssn
        if self._evicted_at + self._period > ssn.steady:
            return []
        self._evicted_at = ssn.steady
        shut = [zone for zone in self._windows if zone in self._closed]
        if not shut:
            return []
        n = ssn.node_table.n
        zones = ssn.cluster.label(REVOCABLE_ZONE).select(slice(0, n))
        found: list[Task] = []
        for zone in shut:
            here = zones.where(lambda z, zone=zone: z == zone)  # type: ignore[misc]
            for row in np.flatnonzero(here & ssn.node_table.alive[:n]).tolist():
                node = ssn.cluster.node_at[row]
                assert node is not None
                found += [task for task in node.tasks.values() if task.preemptable and task.status == RUNNING]
        return within_budgets(found)


def may_be_revoked(task: Task) -> bool:
    """Return whether the pod has opted in to running on revocable nodes."""
    return podflags.revocable_zone(task.pod.metadata) == "*"


def is_starving(job: Job) -> bool:
    """Return whether a job is starving for this plugin: it is not preemptable, and has a pending pod."""
    return not job.preemptable and job.counts[PENDING] > 0
