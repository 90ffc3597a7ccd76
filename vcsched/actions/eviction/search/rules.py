"""What an eviction action tells the victim search: which pods may be victims, and what they cost."""

from collections.abc import Iterable
from typing import TYPE_CHECKING, ClassVar

from vcsched.actions.eviction.search.dry_run import Eviction

if TYPE_CHECKING:
    from vcsched.actions.eviction.search.index import Bounds, VictimIndex
    from vcsched.actions.eviction.victims.candidates import PreemptionContext
    from vcsched.columns.table import FloatArray
    from vcsched.framework.rule_points import Victims
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Deferral, Job
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask

Cost = tuple[float, ...]


class VictimRules:
    """What an action supplies to the search for one session: which pods a task may evict, and what they cost."""

    prefers_one_victim: ClassVar[bool] = False
    """Whether one large victim is better than several that come earlier in the eviction order."""
    holds_free_resources: ClassVar[bool] = False
    """Whether a job that fits without evictions holds its nodes during the action, even if it has no victims."""

    def __init__(self, ssn: Session, action: str, voters: Victims) -> None:
        self.ssn = ssn
        self.action = action
        self.voters = voters
        self.victims_compete = False  # whether one eviction can forbid another, as when both use up a queue's surplus

    def may_evict_for_all(self, job: Job, tasks: list[Task]) -> bool:
        """Return whether evictions could let enough of these tasks start for the job to reach its minimum."""
        return True

    def may_evict_for(self, task: Task) -> bool:
        """Return whether the task may evict at all."""
        raise NotImplementedError

    def may_evict_for_part(self, job: Job, tasks: list[Task]) -> bool:
        """Return whether a job that has its minimum may evict for these further tasks, which only start together."""
        return False

    def evicting(self, job: Job, tasks: list[Task]) -> list[Task]:
        """Return the tasks of a gang for which victims are chosen together.

        The search treats the first task as typical of all these tasks.
        """
        return [task for task in tasks if self.may_evict_for(task)]

    def context(self, ask: Ask) -> PreemptionContext:
        """Return the victim filter for a task."""
        raise NotImplementedError

    def index(self, ask: Ask) -> tuple[VictimIndex, int]:
        """Return the up-to-date index of the task's possible victims, and how many victim kinds the task may evict."""
        raise NotImplementedError

    def limit_victims(self, ask: Ask) -> Iterable[Task] | None:
        """Return the pods that count against the queue limit that blocks the task, the least important pod first.

        Return None if the task's queue is not at a limit that evictions could relieve.
        """
        raise NotImplementedError

    def cost(self, ctx: PreemptionContext, eviction: Eviction) -> Cost:
        """Return the cost of an eviction: its `Loss`, followed by tie-breakers. The lowest cost wins.

        An eviction that breaks a gang has already been undone when this method is called.
        """
        raise NotImplementedError

    def lower_bound(self, bounds: Bounds) -> list[FloatArray]:
        """Return, for each of some nodes, a lower bound on the first elements of `cost`."""
        raise NotImplementedError

    def objection(self, ctx: PreemptionContext, eviction: Eviction) -> Task | None:
        """Return a victim of a dry run that the action refuses to evict, or None. The dry run is still in effect."""
        return None

    def revise(self, job: Job, statement: Statement) -> None:
        """Review all the evictions that would let a job start. If the action objects, replace or undo the evictions."""

    def deferral(self, job: Job, statement: Statement) -> Deferral | None:
        """Return why a job should wait instead of making the evictions in `statement`. Return None if it should evict
        now.
        """
        return None

    def count_attempt(self, victims: int) -> None:
        """Record in the metrics that a node was tried, and how many victims the plugins allowed on it."""
