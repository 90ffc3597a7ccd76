"""The reference table of search limits and timers. Each row names its constant, from which the value is read."""

from tests.docs.reference import constant, page, table
from vcsched.model.waiting.pause import BackOff

ROWS = {
    "[Search budget](../design.md#the-search-budget)": {
        "framework.search_budget.LEAST_STEPS": "Steps, such as tentative evictions, for a session's failed searches",
        "framework.search_budget.STEPS_PER_S": "The same for each second since the last session, if that is more",
        "actions.eviction.search.victim_search.MANY_STEPS": (
            "Steps after which a failed victim search is not repeated at every change"
        ),
        "actions.eviction.retry.failures.MAX_AGE_S": "Time after which a failed victim search is repeated in any case",
        "actions.eviction.admission.best_case.MOST_REMOVED": (
            "Possible victims beyond which a job is admitted to evict without a dry run"
        ),
        "actions.placement.backtracking.SEARCH_BUDGET": "Placements tried in one exhaustive search for a gang's nodes",
        "actions.placement.backtracking.SESSION_BUDGET": (
            "Placements tried in one session to rearrange gangs that do not fit"
        ),
    },
    "[Victim search](../scheduling/eviction.md#how-victims-are-chosen)": {
        "actions.eviction.search.victim_search.ENOUGH_NODES": "Working plans after which the search for one pod ends",
        "actions.eviction.search.victim_search.PRICED_NODES": (
            "Nodes that cost more than the best plan, after which it also ends"
        ),
        "actions.eviction.search.reprieve.MOST_REPACKED": "Preemptors that are rearranged to spare a victim",
        "actions.eviction.search.committer.BATCH": (
            "Victims and preemptors that are collected before the evictions are committed"
        ),
        "actions.eviction.whole_gangs.selection.FEW_OFFERS": (
            "Most gangs and surplus pods whose combinations are enumerated"
        ),
        "actions.eviction.whole_gangs.planner.JOB_BUDGET": "Combinations that are enumerated for one job",
        "actions.eviction.whole_gangs.planner.SESSION_BUDGET": "The same for all jobs of one action",
        "actions.eviction.whole_gangs.planner.LONG_STEPS": "Steps after which no further combination is enumerated",
    },
    "[Evictions](../scheduling/eviction.md#how-evictions-are-carried-out)": {
        "actions.eviction.retry.patience.AT_ONCE_S": (
            "Reclaim is not deferred if it loses less work than a wait of this length"
        ),
        "shares.request_peaks.REMEMBERED_S": "Least time for which lost pods count for a queue's share in reclaim",
        "cache.writes.evictions._AFTER_REFUSAL": "Pause after the API server has refused an eviction",
        "cache.writes.evictions._RECLAIM_PAUSE": "Pause before a queue takes back what was reclaimed from it",
        "cache.writes.overtaken._BACK_OFF": "Pause in a job's evictions after another scheduler took what they freed",
        "cache.writes.evictor.FREED_FOR_S": "Time after an eviction in which a crashing preemptor keeps its resources",
    },
    "[Holds](../scheduling/admission.md#why-idle-resources-are-held)": {
        "cache.gangs.lingering.OVERDUE_S": "Wait for a terminating pod beyond its grace period",
        "cache.gangs.lingering.AT_MOST_S": "Longest wait for a terminating pod, whatever its grace period",
        "cache.gangs.successors.WITHIN_S": "Wait for the replacement of a lost pod, once that is gone",
        "cache.gangs.successors.MOST_JOB_PAUSE_S": "Longest back-off of the Job controller that extends this wait",
        "plugins.predicates.nominated.HELD_S": "Hold for a pod that another scheduler has nominated",
        "resources.volumes.attachments.DETACH_S": "Wait for a victim's volume to be detached",
        "resources.devices.allocations.DEALLOCATION_S": "Wait for a victim's ResourceClaim to be deallocated",
        "cache.stages.placeholders.MOST_IN_GANG": "Placeholders for the later stages of one gang",
        "cache.stages.placeholders.MOST_IN_ALL": "The same for all gangs",
    },
    "[Reservations](../scheduling/admission.md#reservation)": {
        "plugins.reservation.selection.LOOK_S": "Interval between searches for jobs that are due to reserve",
        "plugins.reservation.selection.BACK_OFF": "Pause after no nodes were found for a job",
        "plugins.reservation.selection.AGAIN_S": "Pause for a job that did not start although its nodes were free",
        "plugins.reservation.plan.LOOKED_AT": "Nodes that a plan compares, or twice the gang's pods if that is more",
        "plugins.reservation.plan.DOMAINS": "Zones or other domains that are tried for a gang with pod affinity",
        "plugins.reservation.upkeep.CHECK_S": "Interval between checks of an unchanged reservation",
        "plugins.reservation.upkeep.MOVES": "Reservations that one session plans again because resources were freed",
        "plugins.reservation.budget.FURTHER_FRACTION": "Part of all nodes that further borrowers may reserve together",
        "plugins.reservation.budget.FIRST_FRACTION": "The same for the first job of each queue, if there are no shares",
        "plugins.reservation.budget.MAX_OWNER_RESERVATIONS": (
            "Reservations within a queue's own share; more in a large cluster"
        ),
        "plugins.reservation.budget.LARGE_PLAN_FRACTION": (
            "Part of its usable nodes from which a borrower counts as large"
        ),
        "plugins.reservation.rank.HORIZON_S": "Initial horizon of a large borrower",
        "plugins.reservation.borrower_windows.FRACTION": (
            "A turn's part of the job's wait, and of the time to the next turn"
        ),
        "plugins.reservation.borrower_windows.SHORTEST_S": "Least time that a turn allows",
    },
    "[Run times](../scheduling/admission.md#run-times)": {
        "model.lengths.TOLERATED": "Part of its running estimate by which a pod may exceed it",
        "model.lengths.TOLERATED_S": "Time that is tolerated in addition",
        "model.lengths.NO_CREDIT_S": "Time for which a namespace's estimates are ignored after an overrun",
    },
    "[Gangs](../scheduling/gangs.md#exact-rules)": {
        "kube.watch.owner_gate.WAIT_S": "Wait of a new pod for its owner to appear in the watch",
        "kube.watch.ungrouped.WAIT_S": "Wait for a PodGroup controller that groups none of the waiting pods",
        "kube.watch.ungrouped.LONGEST_WAIT_S": "Longest wait of a pod for that controller",
        "controllers.podgroup.BIND_S": "Wait of that controller for a bind, before it annotates a pod itself",
        "policies.edits.policy.SETTLE_S": "Time in which an edit of a job must take effect, or gets an event",
        "policies.edits.policy.EXPIRY_S": "Age at which a standby forgets such an edit",
        "kube.workloads.after.REPLACEMENT_S": "Time in which a deleted dependency can be replaced under its name",
        "daemon.absent_dependencies.LOOKUP_S": "Interval at which the history is asked about a removed dependency",
        "controllers.deferred.FIRST_POD_S": "Time for which quota is kept for a resumed Job that has no pod",
        "model.rules.quota.KEEPS_PLACE_S": "Wait after which a job keeps its place under a ResourceQuota or a cap",
        "plugins._automatic.cap_line.REORDER_S": "Time for which the order of a capped user's waiting jobs is used",
        "plugins.resourcequota.STATUS_LAG_S": "Time for which that place outlasts quota usage that no job explains",
        "model.lengths.LASTING_S": "Least age of a pod for whose end such a job does not keep its place",
    },
    "Placement and binds": {
        "resources.gpu_types.charges.MOST_SETS": "Combinations of GPU types for which shares are computed",
        "plugins.fragmentation.mix.JOBS": "Recent jobs from which `fragmentation` predicts demand",
        "plugins.fragmentation.plugin.SHARING_JOBS": "The same with shared GPUs",
        "plugins.network_topology_aware.scores._NODES_A_CHANGE": (
            "Ratio of nodes to changed pods at which domain scores are recomputed"
        ),
        "cache.writes.binder._BACK_OFF": "Pause after a failed bind",
        "cache.writes.stalled.PAUSE_TIMEOUTS": "Pause after a wait for volumes timed out, in multiples of the timeout",
        "resources.devices.claim_writes.STRANDED_S": "Time for which a pod keeps its DRA devices after a failed bind",
        "cache.writes.node_locks.ADMISSION_S": "Wait for a kubelet to admit a pod with a shared GPU",
    },
    "[Finished jobs](../tasks/install.md#finished-jobs)": {
        "kube.watch.ended_jobs.SHELVE_AFTER_S": "Time after which a finished job is compressed, and its series end",
        "history.deletion.PASS_EVERY_S": "Time between two searches for finished jobs to delete",
    },
    "[Time limits](../operate/rules.md#time-limits)": {
        "policies.time_limits.clocks.NOTICE_S": "Least time that a new limit leaves a running job",
        "policies.time_limits.ledger.SAVE_S": "Time between two writes of the used times to their ConfigMap",
        "kube.watch.currency.CATCH_UP_S": "Time for which an interrupted watch must run again before a job is ended",
        "policies.time_limits.stops.CONTROLLER_S": "Wait for the controller `stop`, after which a pod is deleted",
        "controllers.stop.AGAIN_S": "Time after which the refused stop of a workload is repeated",
        "controllers.stop.MOST_REFUSALS": "Repetitions after which the controller gives up",
        "policies.time_limits.stops.AGAIN_S": "Time after which a lost write is repeated",
    },
    "[Idle GPUs](../operate/rules.md#idle-gpus)": {
        "history.idle.monitor.STEP_S": "Period of one reading",
        "history.idle.monitor.CATCH_UP_STEPS": "Periods that are read after an outage",
        "history.idle.meter.START_S": "Time after its start in which a job is not idle",
        "history.store.idle_ends.MOST_ENDS": "Idle jobs or tasks that are ended in one period",
        "history.store.idle_ends.ENDS_PERIOD_S": "That period",
        "history.end_inputs.CURRENT_S": "Longest time for which events may be unread when the history ends a job",
        "history.collect.jobs.AFTER_STOP_S": "Time after a queue has ended a job in which its other pods may end",
    },
    "[Starts in `jobs`](job-commands.md)": {
        "daemon.http.starts.RARELY": "A simulation is repeated after this many times its CPU time at the earliest",
        "daemon.http.starts.OLDEST_S": "Age of a simulation after which its starts are not shown",
    },
    "[Node failures](../tasks/node-failures.md)": {
        "policies.node_health.stranded.UNREACHABLE_S": (
            "Least time for which a node is unreachable before a force deletion"
        ),
        "policies.node_health.stranded.KUEUE_OVERDUE_S": "Wait after the grace period of a pod with Kueue's annotation",
        "policies.node_health.stranded.LARGE": "Part of the nodes whose outage stops all force deletions",
        "policies.node_health.failures.REPEATED": "Different jobs whose pods fail in a row before a node is tried last",
        "policies.node_health.failures.MEMORY_S": "Time for which a failure counts against a node",
        "policies.node_health.failures._BACK_OFF": "Time for which a node that rejects pods is set aside",
        "model.maintenance.MARGIN_S": "Least time between a pod's end and the maintenance of its node",
    },
    "[The runner](job-commands.md#the-runner)": {
        "runner.gang.JOIN_S": "Wait of a Slurm script's first pod for the others, after which the job fails",
        "runner.storage.EMPTY_S": "Time for which an empty volume gets neither the fence nor the kept output",
        "client.logs.volume_reader.READ_S": "Wait of `logs` for the pod that reads the kept output",
    },
    "[Node autoscalers](../tasks/autoscaling.md)": {
        "autoscaling.attempts.ANSWER_S": "Wait for the autoscaler after a gang's nodes have come, or in a fixed pool",
        "autoscaling.attempts.SETTLE_S": "Wait of a refused job once no nodes are on their way",
        "model.scale_up.BACK_OFF": "Pause after an attempt that left no bought node empty",
        "model.scale_up.WASTE_PAUSE_S": "First pause after an attempt that did",
        "autoscaling.shortfall.MOST_EXCLUDED": "Nodes that a request pod rules out by name",
        "policies.autoscaler.request_pods.MOST": "Request pods of all jobs together",
        "policies.autoscaler.request_pods._FORBIDDEN_S": "Time for which a job does without forbidden request pods",
    },
    "[Errors](../reliability.md#errors-bad-input-and-clocks)": {
        "model.object_faults.RETRY_S": "Time for which an error in its bookkeeping stops a job, queue or node",
        "daemon.loop.FAILURES_IN_A_ROW": "Failed sessions in a row after which the scheduler is not ready",
    },
}


def duration(seconds):
    size, unit = next((each for each in ((3600, "h"), (60, "min")) if seconds % each[0] == 0), (1, "s"))
    return f"{seconds / size:g} {unit}"


def shown(path):
    """The value of a constant, with the unit that its type or name implies."""
    value = constant(path)
    if isinstance(value, BackOff):
        most = f" up to {duration(value.most_s)}" if value.most_s < float("inf") else ""
        return f"{'none at first, then ' if value.at_once else ''}{duration(value.first_s)}, doubling{most}"
    if path.endswith("_S") and not path.endswith("_PER_S"):
        return duration(value)
    return f"{100 * value:.3g} %" if value < 1 else f"{value:,.0f}"


def timers():
    rows = []
    for area, meanings in ROWS.items():
        rows.append((f"**{area}**", "", ""))
        rows += [(meaning, shown(path), f"`{path}`") for path, meaning in meanings.items()]
    return page(
        "Search limits and timers",
        "the constants that tests/docs/timers.py names",
        """These values bound how long the scheduler searches and waits. They are not configurable, and can change in
        any release. [Plugin arguments](plugin-arguments.md) has the times that you can set, and [Limits](limits.md)
        the sizes of objects and requests.""",
        table(("what", "value", "constant in `vcsched`"), rows),
    )
