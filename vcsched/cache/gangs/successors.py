"""Successors: placeholders for pods that a gang has lost and that their controller is about to recreate.

A controller needs a moment to see that a pod is gone, and some controllers wait until the pod has terminated. If
another job took the freed resources meanwhile, the gang would stay below its minimum, and its other pods would be
useless. So for a limited time, placeholders are scheduled like pending pods, ahead of new jobs. A placeholder is never
bound. It only keeps other jobs off its resources until the session ends. A pod that was evicted for another job gets no
placeholder.

Normally a gang gets placeholders only while it still has a pod on a node. A *recovering* gang gets them even without
one. A gang is recovering in these cases:

- One of its ranks was disrupted, which often makes the other ranks exit.
- It is moving to other nodes.
- It crashed soon after pods were evicted for it. Without placeholders, a borrowing job would start before each retry,
  and be evicted again.
- A StatefulSet replaces its pods, as in the rolling update of a LeaderWorkerSet. Each new pod is created only when the
  old one is gone.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import count
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from vcsched.cache.gangs.job_states import owner_of
from vcsched.cache.gangs.lingering import longest_wait_s
from vcsched.cache.handlers import pods
from vcsched.kube.keys import TASK_SPEC
from vcsched.kube.objects import Pod, StatefulSet
from vcsched.kube.objects.pod import PodStatus
from vcsched.kube.workloads.references import controller_uid
from vcsched.model import podflags, readiness
from vcsched.model.gotext import parse_int
from vcsched.model.status import FAILED, PENDING, RELEASING, STATUSES

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Counts, Task

WITHIN_S = 15.0  # the Job controller replaces a failed pod after 10 seconds
JOB_PAUSE_S, MOST_JOB_PAUSE_S = 10.0, 600.0  # of that controller; the pause doubles with each further failure
_MOST_FAILURES = 7  # more do not lengthen the pause
MOST_GONE = 1_000  # placeholders for one gang after a restart: a PodGroup may ask for any number
MOST_GONE_IN_ALL = 10_000  # for all gangs together


class Lost(NamedTuple):
    """A pod that a gang has lost and needs for its minimum. A replacement is expected until the steady time `until`."""

    pod: Pod
    role: str
    until: float
    is_guess: bool = False  # it was deleted before the scheduler started, so `pod` is a copy of another one


class Successors:
    """Remembers the pods that gangs have lost, and inserts placeholders for them until they are replaced or time out.

    `expected` has the placeholders of the current session.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self.are_awaited = True
        self.follows_gangs = False  # `are_awaited`, and the gang plugin is configured
        self.expected: dict[Job, list[Task]] = {}
        self._cache = cache
        self._lost: dict[Job, dict[str, Lost]] = {}  # by uid

    def lost(self, task: Task) -> None:
        """Record that a pod has failed, is terminating or is gone, and expect a replacement if its gang needs one."""
        job, pod = task.job, task.pod
        if job is not None and _is_of_batch_job(pod) and task.uid not in job.failures:
            job.failures = (*job.failures, task.uid)[:_MOST_FAILURES]
        if not self.are_awaited or job is None or task.best_effort:
            return
        if self._crashes_on_freed(job, task):
            job.has_crashed, job.is_recovering = True, not job.is_whole()
        elif not job.whole_with:
            return
        if podflags.makes_way(pod):
            job.is_recovering = job.is_recovering and podflags.is_released(pod)
            if not job.is_recovering:
                return
        elif job.min_available > 1 and not job.is_whole() and (podflags.is_disrupted(pod) or self._is_recreated(pod)):
            job.is_recovering = True
        if job.is_partial_gang():
            self._await(job, task)

    def _is_recreated(self, pod: Pod) -> bool:
        """Return whether a StatefulSet will recreate a lost pod that had a node.

        That is not so if the StatefulSet was scaled down below the pod's ordinal, or is being deleted.
        """
        meta = pod.metadata
        name, _, number = meta.name.rpartition("-")
        owner = self._cache.cluster_state.workloads.get(StatefulSet, {}).get(f"{meta.namespace}/{name}")
        if not isinstance(owner, StatefulSet) or owner.metadata.uid != controller_uid(meta) or not pod.spec.node_name:
            return False
        ordinal, first = parse_int(number), owner.spec.ordinals.start
        is_wanted = ordinal is not None and first <= ordinal < first + owner.spec.replicas
        return is_wanted and owner.metadata.deletion_timestamp is None

    def _crashes_on_freed(self, job: Job, task: Task) -> bool:
        """Return whether a pod has crashed soon after other pods were evicted for its job.

        Only a pod with an owner counts, since the owner will retry. A deleted or disrupted pod does not count.
        """
        if task.status != FAILED or job.freed_until <= self._cache.steady():
            return False
        meta = task.pod.metadata
        return bool(meta.owner_references) and meta.deletion_timestamp is None and not podflags.is_disrupted(task.pod)

    def move(self, job: Job, survivors: list[Task]) -> None:
        """Expect replacements for all pods of a gang that restarts on other nodes.

        `survivors` are the pods that the gang still had on nodes, and that were just evicted for the move.
        """
        job.is_recovering = True
        for task in [*survivors, *job.pending.values()]:  # or a pending pod would pass for a survivor's successor
            self._await(job, task)

    def _await(self, job: Job, task: Task) -> None:
        pod = task.pod
        within_s = _within_s(job)
        if task.status == RELEASING and task.uid in self._cache.cluster_state.tasks:
            now = self._cache.clock()
            within_s = max(within_s, min(within_s + podflags.ends_in_s(pod, now), longest_wait_s(pod, now)))
        self._expect(job, Lost(pod, task.role, self._cache.steady() + within_s))

    def _expect(self, job: Job, lost: Lost) -> None:
        self._lost.setdefault(job, {})[lost.pod.metadata.uid] = lost
        replacing = self._cache.cluster_state.replacing
        replacing[job] = max(lost.until, replacing.get(job, lost.until))
        self._cache.accounting.touch(job)

    def find_partially_bound(self) -> list[Job]:
        """Mark and return the gangs that are partially bound when the scheduler starts.

        Call this once, after the initial lists. Each such gang is assumed to have run and then lost pods, unless its
        PodGroup's phase shows that it never ran. Replacements are expected for the lost pods. Otherwise a restart of
        the scheduler could get the gang's remaining pods evicted.
        """
        self._cache.derived.settle()
        for job in self._cache.cluster_state.jobs.values():
            with self._cache.cluster_state.object_faults.isolate(job):
                self._cache.groups.history.restore(job, owner_of(self._cache.cluster_state, job))
        partially_bound = [job for job in self._cache.cluster_state.jobs.values() if job.is_partial_gang()]
        allowed = MOST_GONE_IN_ALL
        for job in sorted(partially_bound, key=_missing):  # if placeholders run out, the largest gaps get none
            job.partially_bound = True
            may_have_run = job.obj is None or job.derived is not None or job.phase in ("Running", "Unknown")
            job.whole_with = job.min_available if may_have_run else 0
            if may_have_run and self.are_awaited:
                with self._cache.cluster_state.object_faults.isolate(job):
                    allowed -= self._expect_earlier_losses(job, min(MOST_GONE, allowed))
        return partially_bound

    def _expect_earlier_losses(self, job: Job, most: int) -> int:
        """Expect replacements for the pods that a gang lost before this scheduler started.

        The scheduler has never seen a pod that is already deleted, so it uses a copy of a remaining pod, of the same
        role if possible. At most `most` copies are made. Return how many were made.
        """
        alike = {task.role: task for task in job.tasks.values() if not task.best_effort}
        for task in job.tasks.values():
            if task.status in (FAILED, RELEASING):
                self.lost(task)
        until = self._cache.steady() + WITHIN_S
        roles = _missing_roles(job, most) if alike else []
        numbers = count()
        for role, missing in Counter(roles).items():
            like = alike.get(role) or next(iter(alike.values()))
            gone = [_placeholder_like(like.pod, next(numbers), role) for _ in range(missing)]
            for kind in like.held:
                gone = kind.for_lost_pods(like, gone)
            for pod in gone:
                self._expect(job, Lost(pod, role, until, is_guess=True))
        return len(roles)

    def insert_placeholders(self) -> None:
        """Insert placeholders for the expected replacement pods at the start of a session, and drop expired entries."""
        now, replacing = self._cache.steady(), self._cache.cluster_state.replacing
        faults = self._cache.cluster_state.object_faults
        for job in faults.select(replacing, lambda job: replacing[job] <= now or not self._still_lacks_pods(job)):
            del replacing[job]
            job.is_recovering = False
            if job.attached:
                self._cache.accounting.touch(job)
        for job in list(self._lost):
            with faults.isolate(job):
                self._expect_replacements(job, now)

    def _expect_replacements(self, job: Job, now: float) -> None:
        lost = self._lost[job]
        left = {uid: each for uid, each in lost.items() if each.until > now}
        if left and job.failures:
            left = lost  # the controller creates all of them together, when its last pause is over
        needed = _needed(job, left.values()) if job.attached and job.is_partial_gang() else []
        if not needed:
            del self._lost[job]
            return
        self._lost[job] = left
        tasks = [pods.build(self._cache, as_replacement(pod), ours=True) for pod in needed]
        if tasks and not any(task.flaw for task in tasks):
            self.expected[job] = tasks
            for task in tasks:
                pods.insert(self._cache, task, PENDING)

    def _still_lacks_pods(self, job: Job) -> bool:
        """Return whether a gang still awaits replacement pods.

        A partially bound gang does. So does a recovering gang with no pod on a node, unless its owner has stopped.
        """
        if readiness.holding(job.counts) or not job.is_recovering:
            return job.is_partial_gang()
        owner = owner_of(self._cache.cluster_state, job)
        return job.attached and (
            owner is None or not (owner.is_stopped or self._cache.derived.workloads.is_deleted(owner))
        )

    def replacement_for(self, task: Task) -> Task:
        """Return the task that a pod's controller would create in its place, for a dry run."""
        return pods.build(self._cache, as_replacement(task.pod), ours=True)

    def insert(self, replacement: Task) -> None:
        """Add a task from `replacement_for` to the cluster state, as a pending pod."""
        pods.insert(self._cache, replacement, PENDING)

    def remove(self, replacement: Task) -> None:
        """Undo `insert`."""
        pods.remove(self._cache, replacement)

    def are_guessed(self, job: Job) -> bool:
        """Return whether one of a gang's placeholders was copied from another pod, because the lost pod was never seen.

        Such a placeholder may request more than the real replacement will.
        """
        return job in self.expected and any(each.is_guess for each in self._lost[job].values())

    def remove_placeholders(self) -> None:
        """Remove the placeholders of lost pods from the cluster state. Call this after the session's last decision."""
        for tasks in self.expected.values():
            for task in tasks:
                with self._cache.cluster_state.object_faults.isolate_pod(task):
                    pods.remove(self._cache, task)
        self.expected = {}


def _is_of_batch_job(pod: Pod) -> bool:
    return any((owner.api_version, owner.kind) == ("batch/v1", "Job") for owner in pod.metadata.owner_references)


def _within_s(job: Job) -> float:
    """Return in how many seconds a lost pod's replacement is due: the Job controller's back-off plus a margin."""
    pause_s: float = min(MOST_JOB_PAUSE_S, JOB_PAUSE_S * 2.0 ** max(0, len(job.failures) - 1))
    return pause_s + WITHIN_S - JOB_PAUSE_S


def _missing(job: Job) -> int:
    return max(job.min_available, sum(job.enforced_roles.values())) - _count_non_pending(job.counts)


def _missing_roles(job: Job, most: int) -> list[str]:
    """Return one role name for each pod that a gang lacks for its minimums; "" stands for any role.

    A pod that exists but is still pending counts as lacking too. The list has at most `most` entries.
    """
    roles: list[str] = []
    for role, least in job.enforced_roles.items():
        roles += [role] * min(most - len(roles), least - _count_non_pending(job.role_counts.get(role)))
    return roles + [""] * (min(most, job.min_available - _count_non_pending(job.counts)) - len(roles))


def _count_non_pending(counts: Counts | None) -> int:
    return sum(counts[:STATUSES]) - counts[PENDING] if counts else 0


def _placeholder_like(pod: Pod, number: int, role: str) -> Pod:
    """Return a copy of a pod with this role, and with a name and uid that no real pod can have."""
    meta = pod.metadata
    annotations = {**meta.annotations, TASK_SPEC: role} if role else meta.annotations
    own = replace(meta, name=f"{meta.name} {number}", uid=f"{meta.uid} {number}", annotations=annotations)
    return replace(pod, metadata=own)


def _needed(job: Job, lost: Iterable[Lost]) -> list[Pod]:
    """Return the `lost` pods that a gang needs for its minimums. Pods that a role's minimum needs come first."""
    valid = {role: readiness.valid(counts) for role, counts in job.role_counts.items()}
    lacking = {role: least - valid.get(role, 0) for role, least in job.enforced_roles.items()}
    needed: list[Pod] = []
    others: list[Pod] = []
    for pod, role, _, _ in _unreplaced(job, lost):
        lacking[role] = lacking.get(role, 0) - 1
        (needed if lacking[role] >= 0 else others).append(pod)
    missing = job.min_available - readiness.valid(job.counts) - len(needed)
    return needed + others[: max(0, missing)]


def _unreplaced(job: Job, lost: Iterable[Lost]) -> Iterator[Lost]:
    """Yield the lost pods that no pending pod replaces. Pods are matched by name, and otherwise by role."""
    by_name = {each.pod.metadata.name: each for each in lost}
    there: Counter[str] = Counter()
    for task in job.pending.values():
        if by_name.pop(task.name, None) is None:
            there[task.role] += 1
    for each in by_name.values():
        if there[each.role]:
            there[each.role] -= 1
        else:
            yield each


def as_replacement(pod: Pod) -> Pod:
    """Return a pod as its controller will recreate it."""
    meta = replace(pod.metadata, uid=f"{pod.metadata.uid} anew", deletion_timestamp=None)
    return replace(pod, metadata=meta, spec=replace(pod.spec, node_name=""), status=PodStatus())
