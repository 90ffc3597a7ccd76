"""Answers `plan`: where a job would go now, and what the next sessions would do with other settings."""

import time
from collections import Counter
from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from msgspec import structs
from msgspec.structs import replace

from vcsched.answers.questions.autoscaling import pool_warning
from vcsched.answers.questions.names import shown
from vcsched.answers.questions.schema import Compared, Planned, Prediction, Reason
from vcsched.answers.questions.time_limits import above_maximum, time_limit
from vcsched.answers.questions.waiting import is_under_way, reason
from vcsched.answers.trials.apply import apply
from vcsched.answers.trials.branch import Branch, ForbiddenError, TookTooLongError, UnusableError, stop_after
from vcsched.answers.trials.conf_check import as_meant
from vcsched.answers.trials.defaults import NoPriorityClassError, check_weight
from vcsched.answers.trials.lower_limits import too_large
from vcsched.answers.trials.manifest import ManifestError, read_manifest
from vcsched.answers.trials.never import largest_node, never
from vcsched.answers.trials.outcome import outcome, unfinished
from vcsched.answers.trials.simulated_cluster import SimulatedCluster, upserts
from vcsched.answers.trials.workloads import caveat
from vcsched.model import readiness
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.job_names import called
from vcsched.model.rules.quota import shortfall
from vcsched.model.waiting import dependencies, messages
from vcsched.model.waiting.codes import QUOTA
from vcsched.model.waiting.words import counted
from vcsched.policies.dependencies.waits import Dependencies
from vcsched.policies.queue_access import QueueAccess
from vcsched.queues.demand import needed_tasks
from vcsched.queues.limits import ENFORCING_PLUGINS

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.scheduler import Scheduler

SESSIONS = 3
"""How many sessions are compared. The first admits and evicts, and the next ones use the freed resources."""
LIMIT_S = 30.0
TRIAL_S = 5.0
"""The CPU time for simulating all jobs of a manifest. Jobs that are not finished by then get a partial answer."""
READERS = {
    "deserved": ("capacity",),
    "capability": ENFORCING_PLUGINS,
    "guarantee": ENFORCING_PLUGINS,
    "weight": ("proportion",),
}
"""The fields of a queue whose change `plan` can simulate, each with the plugins that read the field."""


def plan(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Any:
    """Simulate a manifest, another configuration or a changed queue, as `args` asks. Call this only in a `Branch`."""
    if "limits" in args:
        return too_large(cache, scheduler, args["limits"], args.get("hidden", ()))
    cluster = SimulatedCluster(cache, scheduler, args.get("hidden", ()))
    if "manifest" in args:
        return _of_manifest(cluster, args)
    return _compared(cluster, _other_rules(cache, scheduler, args))


# ------------------------------------------------------------------ a manifest


def _of_manifest(cluster: SimulatedCluster, args: Mapping[str, Any]) -> list[Planned]:
    """Simulate the jobs of a manifest one after the other and return their outcomes, which are partial if time runs
    out.
    """
    cluster_state, schedulers = cluster.cache.cluster_state, cluster.cache.options.scheduler_names
    namespace = args.get("namespace", "default")
    try:
        entries = read_manifest(
            args["manifest"], namespace, schedulers, cluster_state.priority_classes, cluster.cache.derived.admission
        )
        for entry in entries:
            if (own := entry.namespace) and own in cluster.hidden:
                raise ForbiddenError(f"you may not plan in namespace {own}; if you may list there, give -n {own}")
        names, idle, created = apply(
            cluster, entries, has_podgroup_controller=args.get("has_podgroup_controller", False)
        )
    except ManifestError as error:
        if args.get("for") and isinstance(error, NoPriorityClassError):
            return [Planned(False, False, 0, [], [], None, job="", queue="", never=str(error))]
        raise UnusableError(str(error)) from None
    keys = list(names)
    caveats = {f"{each.namespace}/{each.name}": caveat(each.given) for each in entries if each.is_workload}
    planned: list[Planned] = []
    obstacle = never(cluster.scheduler, cluster_state.jobs[keys[0]]) if len(keys) == 1 else ""
    too_long = above_maximum(cluster.cache, cluster_state.jobs[keys[0]]) if keys and args.get("for") else ""

    def told(key: str, found: Prediction) -> Planned:
        job = cluster_state.jobs[key]
        name = names[key] or called(job)
        note = (
            caveats.get(name, "")
            if found.starts and job.pending
            else pool_warning(cluster.cache, cluster.scheduler, job)
        )
        lasting = "" if found.starts else job.denial or obstacle  # only a session checks the access
        if job.awaited is not None and job.awaited.message is not dependencies.WAITS:
            wording = dependencies.FOR_SUBMIT.get(job.awaited.message) if args.get("for") == "submit" else None
            lasting = lasting or (wording.format_map(job.awaited.facts) if wording else job.awaited.sentence)
        limit = time_limit(cluster.cache, job)
        return Planned(
            **structs.asdict(found),
            job=name,
            queue=job.queue_name,
            note=note,
            never=lasting or too_long,
            largest_node=largest_node(cluster_state, job) if lasting and lasting == obstacle else {},
            time_limit=limit,
        )

    stop_after(TRIAL_S, lambda: planned + [told(key, unfinished(cluster, key)) for key in keys[len(planned) :]] + idle)
    for key in keys:
        cluster.turn_of(cluster_state.jobs[key])
        cluster.evicted.clear()
        cluster.victims.clear()
        planned.append(told(key, _over_quota(cluster, key, created) or _outcome(cluster, key)))
    return planned + idle


def _over_quota(cluster: SimulatedCluster, key: str, created: set[str]) -> Prediction | None:
    """Return a job's outcome if a ResourceQuota refuses pods that it needs, or else None.

    `created` has the uids of the manifest's new pods.
    """
    job = cluster.cache.cluster_state.jobs[key]
    if job.has_started() or not (quotas := cluster.cache.cluster_state.quotas.get(job.namespace)):
        return None
    cluster.cache.part(Dependencies).begin_session()
    cluster.cache.part(QueueAccess).begin_session()
    if job.denial or job.awaited is not None:  # both come first; the awaited jobs may be what fills the quota
        return None
    short = shortfall(
        quotas, [each.pod.spec for each in needed_tasks(job) if each.uid in created or each.is_placeholder]
    )
    return Prediction(False, False, len(job.tasks), [], [], Reason(QUOTA, f"{short} for its pods")) if short else None


def _outcome(cluster: SimulatedCluster, key: str) -> Prediction:
    """Simulate the job `key` of a manifest, and return its outcome.

    Unlike `outcome`, this counts the job as started only if a pod has a node, even if the job's minimum is 0 or
    unknown.
    """
    job = cluster.cache.cluster_state.jobs[key]
    runs = bool(job.tasks) and not job.pending and not any(task.assumed for task in job.tasks.values())
    found = outcome(cluster, key)
    if job.scale_up is not None and job.scale_up.awaits:
        return _without_new_nodes(cluster, job, job.scale_up)
    if found.starts and found.nodes:
        return replace(found, why=Reason("exists", "its pods have their nodes already")) if runs else found
    why = found.why or reason(cluster.scheduler.diagnoser.diagnose(job))
    if not job.tasks:
        why = Reason("no pods", "it has no pods" + (f": {why.sentence}" if why else ""))
    return replace(found, starts=False, why=why)


def _without_new_nodes(cluster: SimulatedCluster, job: Job, state: ScaleUp) -> Prediction:
    """Return the outcome of a job that would wait for new nodes.

    The outcome includes the pods that the job would evict if the autoscaler refused to add nodes.
    """
    state.fail("a trial buys no nodes", cluster.cache.steady())
    cluster.cache.accounting.touch(job)
    cluster.cache.cluster_state.changes += 1
    found, why = outcome(cluster, job.key), messages.WOULD_ASK()
    victims = ", ".join(f"{counted(pods, 'pod')} of {name}" for name, pods in found.evicts)
    sentence = why.sentence + (f"; if none come, it evicts {victims}" if victims else "")
    if not victims and state.pods > 1 and cluster.scheduler.configuration.may_evict:
        sentence += "; if only some come, it may evict other jobs for the rest"
    return replace(found, starts=False, nodes=[], domain="", why=Reason(why.stage, sentence))


# ------------------------------------------------------------------ other rules


def _other_rules(
    cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]
) -> Callable[[SimulatedCluster], None]:
    """Return a function that applies the configuration or the queue change in `args` to a simulated cluster.

    Raises `UnusableError` if the change is invalid.
    """
    if "configuration" in args:
        try:
            configuration = as_meant(args["configuration"], scheduler.registry)
        except ValueError as error:
            raise UnusableError(str(error)) from None
        return lambda cluster: cluster.scheduler.configure(configuration)
    queue = cache.cluster_state.queues.get(args["queue"])
    if queue is None:
        raise UnusableError(f"there is no queue {args['queue']}")
    field, name, value = args["field"], args.get("resource", ""), args["value"]
    if field not in READERS:
        raise UnusableError(f"a queue has no {field}; it has {', '.join(READERS)}")
    spec = queue.obj.spec
    try:
        if field == "weight":
            check_weight(int(value))
            changed = replace(spec, weight=int(value))
        else:
            if exact(value) < 0:
                raise ValueError(value)
            given = spec.guarantee.resource if field == "guarantee" else getattr(spec, field)
            amounts: Any = {**(given or {}), name: value}
            changed = replace(
                spec, **{field: replace(spec.guarantee, resource=amounts) if field == "guarantee" else amounts}
            )
    except ValueError, QuantityError:
        raise UnusableError(f"{value} is no amount of {name or field}") from None
    except ManifestError as error:
        raise UnusableError(f"queue {args['queue']}: {error}") from None
    _check_is_read(cache, scheduler, field, name)
    return lambda cluster: cluster.apply_events(upserts([replace(queue.obj, spec=changed)]))


def _check_is_read(cache: SchedulerCache, scheduler: Scheduler, field: str, resource: str) -> None:
    """Raise `UnusableError` if the scheduler would ignore this field of a queue."""
    offered = cache.cluster_state.space.index
    if field != "weight" and resource not in offered:
        raise UnusableError(f"no node offers {resource}; the resources are {', '.join(offered)}")
    if cause := ignored_fields(scheduler).get(field):
        raise UnusableError(f"{field} would be ignored: {cause}")


def ignored_fields(scheduler: Scheduler) -> dict[str, str]:
    """Return the fields of a queue's spec that no configured plugin uses, each with the reason why the field is
    ignored.
    """
    plugins = {entry.name for entry in scheduler.configuration.entries()}
    unread = {field: readers for field, readers in READERS.items() if plugins.isdisjoint(readers)}
    return {field: f"the configuration lacks plugin {' or '.join(readers)}" for field, readers in unread.items()}


def _compared(cluster: SimulatedCluster, change: Callable[[SimulatedCluster], None]) -> Compared:
    """Simulate the next sessions with and without `change`, each in a forked process, and return the differences."""
    until = time.monotonic() + LIMIT_S
    found = []
    for make in (_nothing, change):
        try:
            found.append(Branch(partial(_course, cluster, make)).answer(until - time.monotonic()))
        except TookTooLongError:
            raise UnusableError(f"these sessions take longer than {LIMIT_S:.0f} s") from None
    today, then = found
    return Compared(
        sessions=SESSIONS,
        placed=(today["placed"], then["placed"]),
        evicted=(today["evicted"], then["evicted"]),
        queues={
            name: (today["queues"].get(name, {}), held)
            for name, held in then["queues"].items()
            if today["queues"].get(name) != held
        },
        starts=sorted(shown(key, cluster.hidden) for key in set(then["started"]) - set(today["started"])),
        waits=sorted(shown(key, cluster.hidden) for key in set(today["started"]) - set(then["started"])),
        needs_autoscaler=today["has_bought"] or then["has_bought"],
    )


def _nothing(_: SimulatedCluster) -> None:
    """Change nothing, as the baseline of a comparison."""


def _course(cluster: SimulatedCluster, change: Callable[[SimulatedCluster], None]) -> dict[str, Any]:
    cluster_state = cluster.cache.cluster_state
    waiting = [
        job.key
        for job in cluster_state.attached.values()
        if not readiness.holding(job.counts) and not is_under_way(job)
    ]
    change(cluster)
    cluster.simulate_autoscaler()
    bound = cluster.cache.binder.sent
    for _ in range(SESSIONS):
        cluster.session()
    started = [
        called(cluster_state.jobs[key])
        for key in waiting
        if key in cluster_state.jobs and is_under_way(cluster_state.jobs[key])
    ]
    return {
        "placed": cluster.cache.binder.sent - bound,
        "evicted": Counter(cluster.evicted).total(),
        "queues": _held(cluster_state),
        "started": started,
        "has_bought": cluster.has_bought_nodes(),
    }


def _held(cluster_state: ClusterState) -> dict[str, dict[str, str]]:
    """Return the resources that the jobs of each queue hold, as quantities."""
    return {
        name: {r: resources.human(r, a) for r, a in held.items() if r != "pods"}
        for name, queue in cluster_state.queues.items()
        if (held := cluster_state.queue_table.amounts_of("alloc", queue.row))
    }
