"""The extension points: one list, with what each asks and how answers are combined (spec 03 §7).

A plugin registers with `ssn.<point>.add(self, function)` in its `open`; calling `ssn.<point>(...)` asks the
plugins. A registration is ignored if the plugin's switch for that point is off. Ways to combine answers:

    Order        first non-zero comparison decides (negative: left first), else a default order
    All          no at the first no; yes without a plugin
    Any          yes at the first yes; no without a plugin
    Vote         a Reject ends it with no; a tier with a Permit ends it with yes; else the next tier; end: yes
    TierAll      the first tier with a plugin decides, and all its plugins must agree; no without a plugin
    Victims      intersection inside a tier, the first tier with an answer decides (§7.4)
    Union        union inside a tier, the first tier with a victim decides
    FirstFailure the first non-None answer ends the walk and is returned
    First        the first that registered decides, whatever it says
    FirstAnswer  the first non-None answer
    Each         every plugin is called
    Filters, Scores   cached columns, combined by `search`

docs/extend/plugins.md has the function of each point.
"""

from typing import TYPE_CHECKING, Any, NamedTuple

from mypy_extensions import mypyc_attr

from vcsched.framework.combining import (
    All,
    AnyOf,
    AnyTest,
    CurrentPlugin,
    Each,
    First,
    FirstAnswer,
    FirstFailure,
    FirstLimit,
    FirstObjection,
    TierAll,
    Vote,
)
from vcsched.framework.orders import Order
from vcsched.framework.rule_points import Filters, Scores, Union, Victims
from vcsched.framework.victim_order import VictimQueueOrder

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task


class EvictionContext(NamedTuple):
    """The preemptor that `unified_evictable` is asked about. `task` is None for "gangpreempt" and "gangreclaim"."""

    kind: str  # "gangpreempt", "gangreclaim", "preempt" or "reclaim"
    job: Job
    task: Task | None
    hypernode: str


@mypyc_attr(native_class=False)  # Session.let_go needs an instance dictionary
class Points:
    """All extension points of one session, in the order in which a session first uses them."""

    def __init__(self, *, victim_restart: bool = False) -> None:
        turn = self.turn = CurrentPlugin()
        self.queue_order: Order[Queue] = Order(turn, "enableQueueOrder")
        self.job_order: Order[Job] = Order(turn, "enableJobOrder")
        self.sub_job_order: Order[SubJob] = Order(turn, "enabledSubJobOrder")
        self.task_order: Order[Task] = Order(turn, "enableTaskOrder")
        self.cluster_order: Order[Any] = Order(turn, "enabledClusterOrder")
        self.victim_queue_order = VictimQueueOrder(turn)
        self.job_valid: FirstObjection[Job] = FirstObjection(turn)
        self.job_enqueueable: Vote[Job] = Vote(turn, "enableJobEnqueued")
        self.job_enqueued = Each(turn, "enableJobEnqueued")
        self.limited = FirstLimit(turn)
        self.overused = AnyOf(turn, "enabledOverused")
        self.allocatable = All(turn, "enabledAllocatable")
        self.pre_predicate: FirstObjection[Task] = FirstObjection(turn, "enablePredicate")
        self.predicate = Filters(turn, "enablePredicate")
        self.node_order = Scores(turn, "enableNodeOrder", batch=False)
        self.batch_node_order = Scores(turn, "enableNodeOrder", batch=True)
        self.node_map = Each(turn, "enableNodeOrder")
        self.node_reduce = Each(turn, "enableNodeOrder")
        self.best_node = FirstAnswer(turn, "enableBestNode")
        self.job_ready = All(turn, "enableJobReady")
        self.sub_job_ready = All(turn, "enabledSubJobReady")
        self.job_pipelined: Vote[Job] = Vote(turn, "enableJobPipelined")
        self.sub_job_pipelined: Vote[SubJob] = Vote(turn, "enabledSubJobPipelined")
        self.job_starving: TierAll[Job] = TierAll(turn, "enableJobStarving")
        self.preemptive = All(turn, "enablePreemptive")
        self.preemptable = Victims(turn, "enablePreemptable", restart=victim_restart)
        self.reclaimable = Victims(turn, "enableReclaimable", restart=victim_restart)
        self.unified_evictable = Victims(turn, restart=victim_restart)
        self.victim_tasks = Union(turn, "enabledVictim")
        self.simulate_add_task = FirstFailure(turn, "enablePreemptable", "enabledAllocatable")
        self.simulate_remove_task = FirstFailure(turn, "enablePreemptable", "enabledAllocatable")
        self.simulate_predicate = FirstFailure(turn, "enablePredicate")
        self.simulate_allocatable = All(turn, "enabledAllocatable")
        self.hyper_node_order = Each(turn, "enabledHyperNodeOrder")
        self.gradient_for_job = First(turn, "enabledHyperNodeGradient")
        self.gradient_for_sub_job = First(turn, "enabledHyperNodeGradient")
        self.target_job = First(turn, "enableTargetJob")
        self.reserved_nodes = Each(turn, "enableReservedNodes")
        self.binding = Each(turn)
        self.keeps_minimum: AnyTest[Job] = AnyTest(turn)
        self.behind_cap: AnyTest[Job] = AnyTest(turn)
        self.within_limits = All(turn)
        self.limited_by_node: AnyTest[Task] = AnyTest(turn)
        self.one_per_node: AnyTest[Task] = AnyTest(turn)
        self.has_budget: AnyTest[Task] = AnyTest(turn)
        self.cools_down: AnyTest[Task] = AnyTest(turn)
        self.queue_weights = First(turn)
        self.preferred_nodes = First(turn)
        self.demand_dropped = Each(turn)
        self.before_preemption = Each(turn)
        self.preemptor_changed = Each(turn)
        self.after_actions = Each(turn)
