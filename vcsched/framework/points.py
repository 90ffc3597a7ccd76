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

| point | plugin function | combined | switch |
|---|---|---|---|
| job_order, sub_job_order, task_order, queue_order, cluster_order | (a, b) -> int | Order | per point |
| victim_queue_order | (left, right, preemptor: Queue) -> int | Order | none |
| job_valid | Job -> Invalid or None | FirstFailure | none |
| job_enqueueable | Job -> vote | Vote | enableJobEnqueued |
| job_enqueued | Job -> None | Each | enableJobEnqueued |
| limited | (Job, Needs) -> Why or None | FirstLimit | none |
| job_ready / sub_job_ready | Job / SubJob -> bool | All | per point |
| job_pipelined / sub_job_pipelined | Job / SubJob -> vote | Vote | per point |
| job_starving | Job -> bool | TierAll | enableJobStarving |
| overused | Queue -> bool | Any | enabledOverused |
| allocatable, simulate_allocatable | (Queue, Task) -> bool | All | enabledAllocatable |
| preemptive | (Queue, tasks) -> bool | All | enablePreemptive |
| preemptable, reclaimable | (Task, candidates) -> (victims, vote) | Victims | per point |
| unified_evictable | (EvictionContext, candidates) -> (victims, vote) | Victims | none |
| victim_tasks | tasks -> victims | Union | enabledVictim |
| pre_predicate | Task -> Fit or None | FirstFailure | enablePredicate |
| predicate | see `Filters.add` | Filters | enablePredicate |
| node_order, batch_node_order | see `Scores.add` | Scores | enableNodeOrder |
| node_map, node_reduce | (Task, Node) -> float; (Task, scores) -> None | map, reduce, sum | enableNodeOrder |
| best_node | (Task, {score: nodes}) -> Node or None | FirstAnswer | enableBestNode |
| hyper_node_order | (SubJob, {name: nodes}) -> {name: float} | Each, summed | enabledHyperNodeOrder |
| gradient_for_[sub_]job | (job, hypernode, purpose) -> hypernode lists | First | enabledHyperNodeGradient |
| simulate_[add, remove]_task | (state, preemptor, task, node) -> Fit or None | FirstFailure | either of two |
| simulate_predicate | (Ask of the preemptor, node) -> Fit or None | FirstFailure | enablePredicate |
| target_job | jobs -> Job or None | First | enableTargetJob |
| reserved_nodes | () -> None, once all plugins are open and before the first action | Each | enableReservedNodes |
| binding | (Task) -> annotations for the bind, or None | Each, merged | none |
"""

from typing import TYPE_CHECKING, Any, NamedTuple

from mypy_extensions import mypyc_attr

from vcsched.framework.combining import (
    All,
    AnyOf,
    CurrentPlugin,
    Each,
    First,
    FirstAnswer,
    FirstFailure,
    FirstFlaw,
    FirstLimit,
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
    """Describes the preemptor to `unified_evictable`. `task` is None for "gangpreempt" and "gangreclaim"."""

    kind: str  # "gangpreempt", "gangreclaim", "preempt" or "reclaim"
    job: Job
    task: Task | None
    hypernode: str


@mypyc_attr(native_class=False)  # Session.let_go needs an instance dictionary
class Points:
    """All extension points of one session, in the order of their first use."""

    def __init__(self, *, victim_restart: bool = False) -> None:
        turn = self.turn = CurrentPlugin()
        self.queue_order: Order[Queue] = Order(turn, "enableQueueOrder")
        self.job_order: Order[Job] = Order(turn, "enableJobOrder")
        self.sub_job_order: Order[SubJob] = Order(turn, "enabledSubJobOrder")
        self.task_order: Order[Task] = Order(turn, "enableTaskOrder")
        self.cluster_order: Order[Any] = Order(turn, "enabledClusterOrder")
        self.victim_queue_order = VictimQueueOrder(turn)
        self.job_valid: FirstFlaw[Job] = FirstFlaw(turn)
        self.job_enqueueable: Vote[Job] = Vote(turn, "enableJobEnqueued")
        self.job_enqueued = Each(turn, "enableJobEnqueued")
        self.limited = FirstLimit(turn)
        self.overused = AnyOf(turn, "enabledOverused")
        self.allocatable = All(turn, "enabledAllocatable")
        self.pre_predicate: FirstFlaw[Task] = FirstFlaw(turn, "enablePredicate")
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
