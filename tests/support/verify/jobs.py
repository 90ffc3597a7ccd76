"""Jobs: counts, tallies, sub-jobs, index sets and sums, from their tasks and PodGroups (docs/design.md#invariants)."""

from collections import Counter
from typing import TYPE_CHECKING

from tests.support.verify.differences import Recomputed, same, same_objects
from vcsched.cache.sums.contributions import contribution
from vcsched.cache.sums.deltas import counted_in
from vcsched.cache.sums.status_sums import CHARGED, HOLDS, REQUESTED
from vcsched.kube.keys import QUEUE_ALLOCATION_GATE
from vcsched.model.amounts.reserve import admission_minimum
from vcsched.model.namespace_queues import queue_name
from vcsched.model.status import PENDING, RELEASING, STATUSES, SUCCEEDED
from vcsched.model.subgroups import assignment
from vcsched.policies.class_quotas import ClassQuotas

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.task import Counts, Task

_INDEXES = ("attached", "waiting_admission", "placeable", "best_effort")


def verify_jobs(cluster_state: ClusterState, *, inside_session: bool) -> None:
    """Every job, every column of the job table, and the sets that say which jobs a session looks at."""
    table = cluster_state.job_table
    names = {job.row: key for key, job in cluster_state.jobs.items()}
    same("job table", "rows in use", table.in_use, len(names))
    same("job table", "one row a job", len(names), len(cluster_state.jobs))
    same(
        "jobs",
        "priorities",
        cluster_state.priorities.counts,
        Counter(job.priority for job in cluster_state.attached.values()),
    )

    members: dict[str, dict[str, Task]] = {key: {} for key in cluster_state.jobs}
    for uid, task in cluster_state.tasks.items():
        if task.job_key:
            members[task.job_key][uid] = task
    fresh = Recomputed(table, lambda row: f"job {names.get(row, f'of row {row}, which is gone')}")
    for key, job in cluster_state.jobs.items():
        same(f"job {key}", "key", job.key, key)
        same(f"job {key}", "kept although empty", (job.obj is None or job.derived is not None) and not job.tasks, False)
        same_objects(f"job {key}", "tasks", job.tasks, members[key])
        _verify_counts(job)
        _verify_rules(cluster_state, job)
        _recompute(cluster_state, job, fresh)
    fresh.compare()
    if not inside_session:
        same("job table", "charged = alloc outside a session", bool((table.charged == table.alloc).all()), True)
    _verify_indexes(cluster_state)
    _verify_passed_over(cluster_state)
    for key, job in cluster_state.jobs.items():
        if job.queue is not None and key not in cluster_state.stale_contributions:
            same(f"job {key}", "contribution", job.contribution, contribution(job, cluster_state))


# ---------------------------------------------------------------- one job


def _tally(tasks: Iterable[Task], collected: int = 0) -> Counts:
    counts = [0] * (STATUSES + 1)
    counts[SUCCEEDED] = collected
    for task in tasks:
        counts[task.status] += 1
        counts[STATUSES] += task.status == PENDING and task.best_effort
    return counts


def _verify_counts(job: Job) -> None:
    who, tasks = f"job {job.key}", job.tasks.values()
    pending = {uid: task for uid, task in job.tasks.items() if task.status == PENDING}
    same_objects(who, "pending", job.pending, pending)
    same(who, "counts", job.counts, _tally(tasks, len(job.collected)))
    same(who, "placeable", job.placeable, sum(1 for t in pending.values() if not t.best_effort and not t.gated))
    same(who, "gated_count", job.gated_count, sum(1 for t in tasks if t.gated))
    leaving = sum(1 for t in tasks if t.status == RELEASING and t.node is not None)
    same(who, "releasing_placed", job.releasing_placed, leaving)
    for role, counts in job.role_counts.items():
        collected = list(job.collected.values()).count(role)
        same(who, f"counts of role {role}", counts, _tally((t for t in tasks if t.role == role), collected))

    expected: dict[str, dict[str, Task]] = {}
    for uid, task in job.tasks.items():
        policy, key, _ = assignment(job.key, job.policies, task.pod.metadata.labels)
        expected.setdefault(key, {})[uid] = task
        same(f"task {task.key}", "sub-job", task.subjob, job.subjobs.get(key))
        same(f"sub-job {key}", "policy", job.subjobs[key].policy, policy)
        same(f"task {task.key}", "role among the job's", task.role in job.role_counts, True)
        tallies = (job.counts, job.subjobs[key].counts, job.role_counts[task.role])
        same(f"task {task.key}", "tallies", [id(t) for t in task.tallies], [id(t) for t in tallies])
    for key, sub in job.subjobs.items():
        there = expected.get(key, {})
        same_objects(f"sub-job {key}", "tasks", sub.tasks, there)
        same(f"sub-job {key}", "counts", sub.counts, _tally(there.values(), sub.collected))
        if not sub.policy:
            minimum = 1 if job.policies else job.min_available
            same(f"sub-job {key}", "min_available", sub.min_available, minimum)


def _verify_rules(cluster_state: ClusterState, job: Job) -> None:
    """What is derived from the PodGroup and from other objects with it."""
    who, obj = f"job {job.key}", job.obj
    wanted = cluster_state.queues.get(job.queue_name) if obj is not None or job.bare or job.denial else None
    same(who, "queue", job.queue, None if job.awaited or (job.denial and not job.attached) else wanted)
    if (obj is not None or job.bare) and job not in cluster_state.part(ClassQuotas).lowered:
        same(who, "priority", job.priority, cluster_state.job_priority(job.priority_class))
    if obj is None:
        if not job.bare:  # otherwise a pod said it that may have gone
            same(who, "min_available without PodGroup", job.min_available, 0)
        return
    same(who, "bare, with a PodGroup", job.bare, False)
    same(who, "uid", job.uid, obj.metadata.uid)
    same(who, "stated_minimum", job.stated_minimum, max(0, obj.spec.min_member))
    same(who, "min_available", job.min_available, min(job.stated_minimum, job.lowered_minimum or job.stated_minimum))
    same(who, "policies", job.policies, obj.spec.sub_group_policy)
    same(who, "priority_class", job.priority_class, obj.spec.priority_class_name)
    if obj.spec.queue:
        same(who, "named_queue", job.named_queue, queue_name(obj.spec.queue, job.namespace))
    if not job.denial:
        same(who, "queue_name", job.queue_name, job.named_queue)


def _recompute(cluster_state: ClusterState, job: Job, fresh: Recomputed) -> None:
    row = job.row
    for task in job.tasks.values():
        items = task.request.items
        fresh.add("total", row, items)
        for name, counts in (("alloc", HOLDS), ("charged", CHARGED), ("requested", REQUESTED)):
            if counts[task.status]:
                fresh.add(name, row, counted_in(name, task.request).items)
        if task.flaw or any(gate != QUEUE_ALLOCATION_GATE for gate in task.gates):
            fresh.add("gated", row, items)
    index = cluster_state.space.index
    fresh.add("minimum", row, [(index[name], amount) for name, amount in (job.min_resources or {}).items()])


# ---------------------------------------------------------------- sets of jobs


def _verify_indexes(cluster_state: ClusterState) -> None:
    expected: dict[str, dict[str, Job]] = {name: {} for name in _INDEXES}
    waiting: dict[str, dict[str, Job]] = {}
    for key, job in cluster_state.jobs.items():
        if job.queue is None:
            if job.obj is not None or job.bare:
                waiting.setdefault(job.queue_name, {})[key] = job
            continue
        expected["attached"][key] = job
        if job.phase in ("", "Pending"):
            expected["waiting_admission"][key] = job
        pending = [task for task in job.tasks.values() if task.status == PENDING]
        if any(not task.best_effort and not task.gated for task in pending):
            expected["placeable"][key] = job
        if any(task.best_effort for task in pending):
            expected["best_effort"][key] = job
    for name, jobs in expected.items():
        same_objects("index sets", name, getattr(cluster_state, name), jobs)
    same("jobs without queue", "queue names", set(cluster_state.jobs_without_queue), set(waiting))
    for name, jobs in waiting.items():
        same_objects(f"queue {name}, which has not come", "jobs", cluster_state.jobs_without_queue[name], jobs)
    waits = {key: job for key, job in cluster_state.jobs.items() if job.is_waiting()}
    same_objects("index sets", "who waits", cluster_state.pending_jobs(), waits)
    for name in ("touched", "stale_contributions"):
        for key, job in getattr(cluster_state, name).items():
            same("index sets", f"{name}: {key}", cluster_state.jobs.get(key), job)


def _verify_passed_over(cluster_state: ClusterState) -> None:
    """A job that has changed counts as it was until the next session begins."""
    passed_over = cluster_state.passed_over
    for key, job in passed_over.jobs.items():
        same("index sets", f"passed over: {key}", (cluster_state.jobs.get(key), job.phase), (job, "Inqueue"))
    counted = passed_over.jobs if passed_over.is_counted else {}
    same("passed over", "who is counted", set(passed_over.counted), set(counted))
    asked: Counter[tuple[int, str]] = Counter()
    for key, job in counted.items():
        priority, minimum = passed_over.counted[key]
        if key not in cluster_state.stale_contributions:
            now = job.priority, admission_minimum(job, cluster_state.job_table)
            same(f"job {key}", "asked in vain", (priority, minimum), now)
        for name, amount in minimum.items():
            asked[priority, name] += int(amount)
    kept = {(priority, name): total for priority, sums in passed_over.asked.items() for name, total in sums.items()}
    same("passed over", "asked", kept, {like: total for like, total in asked.items() if total})
