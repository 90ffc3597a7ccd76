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
    """Whether to evict a single pod that frees enough, in preference to several smaller pods that come earlier in the
    eviction order.
    """
    holds_free_resources: ClassVar[bool] = False
    """Whether a job that fits without evictions is still pipelined while the action runs, even if no victims exist for
    it.

    Later jobs then cannot count on the same free resources.
    """

    def __init__(self, ssn: Session, action: str, voters: Victims) -> None:
        self.ssn = ssn
        self.action = action
        self.voters = voters
        self.victims_compete = False  # whether one eviction can forbid another, as when both use up a queue's surplus

    def may_evict_for_all(self, job: Job, tasks: list[Task]) -> bool:
        """Return False if it is certain, without a search, that evicting for these pending tasks cannot give the job
        its minimum.
        """
        return True

    def may_evict_for(self, task: Task) -> bool:
        """Return whether the task may evict at all."""
        raise NotImplementedError

    def may_evict_for_part(self, job: Job, tasks: list[Task]) -> bool:
        """Return whether a job that has its minimum may evict for these further tasks, which only start together."""
        return False

    def evicting(self, job: Job, tasks: list[Task]) -> list[Task]:
        """Return those of a gang's pending `tasks` for which pods may be evicted.

        The search chooses victims for all of them together, by the rules that apply to the first.
        """
        return [task for task in tasks if self.may_evict_for(task)]

    def context(self, ask: Ask) -> PreemptionContext:
        """Return the `PreemptionContext` that decides which pods may be evicted for a pending task."""
        raise NotImplementedError

    def index(self, ask: Ask) -> tuple[VictimIndex, int]:
        """Return (the up-to-date index of the task's possible victims, `kinds`).

        The index ranks victims by a number, their kind. The task may evict only those whose kind is below `kinds`.
        """
        raise NotImplementedError

    def limit_victims(self, ask: Ask) -> Iterable[Task] | None:
        """Return the pods that count against the queue limit that blocks the task, the least important pod first.

        Return None if the task's queue is not at a limit that evictions could relieve.
        """
        raise NotImplementedError

    def cost(self, ctx: PreemptionContext, eviction: Eviction) -> Cost:
        """Return the cost of an eviction: its `Loss`, followed by tie-breakers. The lowest cost wins.

        If the eviction breaks a gang, its dry run has already been undone when this is called. Otherwise the dry run
        may still be in effect.
        """
        raise NotImplementedError

    def lower_bound(self, bounds: Bounds) -> list[FloatArray]:
        """Return a lower bound on what `cost` would return for each node in `bounds`.

        The result has one array for each of the cost's leading fields, with one value per node.
        """
        raise NotImplementedError

    def objection(self, ctx: PreemptionContext, eviction: Eviction) -> Task | None:
        """Return a victim in `eviction` that the action refuses to evict after all, or None if it accepts all victims.

        This is called before the dry run is undone.
        """
        return None

    def may_end_hold(self, task: Task, held: Task) -> bool:
        """Return whether the task may take the node that is held for `held`, a pod of another job that does not run."""
        return False

    def revise(self, job: Job, statement: Statement) -> None:
        """Review all the evictions that would let a job start. If the action objects, replace or undo the evictions."""

    def deferral(self, job: Job, statement: Statement) -> Deferral | None:
        """Return why a job should wait instead of making the evictions in `statement`. Return None if it should evict
        now.
        """
        return None

    def count_attempt(self, victims: int) -> None:
        """Record in the metrics that a node was tried, and how many victims the plugins allowed on it."""
