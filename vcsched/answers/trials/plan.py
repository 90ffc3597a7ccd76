"""Answers `plan`: where a job would go now, and what the next sessions would do with other settings."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from msgspec import structs
from msgspec.structs import replace

from vcsched.answers.questions.autoscaling import pool_warning
from vcsched.answers.questions.schema import Planned, Prediction, Reason
from vcsched.answers.questions.time_limits import above_maximum, time_limit
from vcsched.answers.questions.waiting import reason
from vcsched.answers.trials.apply import apply
from vcsched.answers.trials.branch import ForbiddenError, UnusableError, stop_after
from vcsched.answers.trials.changes import change_of
from vcsched.answers.trials.comparison import compared
from vcsched.answers.trials.defaults import NoPriorityClassError
from vcsched.answers.trials.lower_limits import too_large
from vcsched.answers.trials.manifest import ManifestError, read_manifest
from vcsched.answers.trials.never import largest_node, never
from vcsched.answers.trials.outcome import outcome, unfinished
from vcsched.answers.trials.plan_sentences import about_job
from vcsched.answers.trials.simulated_cluster import SimulatedCluster
from vcsched.answers.trials.workloads import caveat
from vcsched.model.job_names import called
from vcsched.model.rules.quota import shortfall
from vcsched.model.waiting import dependencies, messages
from vcsched.model.waiting.codes import QUOTA
from vcsched.model.waiting.words import counted
from vcsched.policies.dependencies.waits import Dependencies
from vcsched.policies.queue_access import QueueAccess
from vcsched.queues.demand import needed_tasks

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.scheduler import Scheduler

TRIAL_S = 5.0
"""The CPU time for simulating all jobs of a manifest. Jobs that are not finished by then get a partial answer."""


def plan(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Any:
    """Simulate a manifest or a change of the cluster, as `args` asks. Call this only in a `Branch`."""
    if "limits" in args:
        return too_large(cache, scheduler, args["limits"], args.get("hidden", ()))
    cluster = SimulatedCluster(cache, scheduler, args.get("hidden", ()))
    if "manifest" in args:
        return _of_manifest(cluster, args)
    return compared(cluster, change_of(cache, scheduler, args))


def _of_manifest(cluster: SimulatedCluster, args: Mapping[str, Any]) -> list[Planned]:
    """Simulate the jobs of a manifest one after the other and return their outcomes, which are partial if time runs
    out.
    """
    cluster_state, schedulers = cluster.cache.cluster_state, cluster.cache.options.scheduler_names
    namespace = args.get("namespace", "default")
    if not args["manifest"].strip():
        raise UnusableError("the manifest is empty")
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

    stop_after(
        TRIAL_S, lambda: _said(planned + [told(key, unfinished(cluster, key)) for key in keys[len(planned) :]] + idle)
    )
    for key in keys:
        cluster.turn_of(cluster_state.jobs[key])
        cluster.evicted.clear()
        cluster.victims.clear()
        planned.append(told(key, _over_quota(cluster, key, created) or _outcome(cluster, key)))
    return _said(planned + idle)


def _said(planned: list[Planned]) -> list[Planned]:
    return [replace(job, says=about_job(job)) for job in planned]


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
