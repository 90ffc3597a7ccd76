"""Applies ResourceQuotas with a PriorityClass scope to jobs that have the priority class although their pods do not.

The API server checks only the priority classes of pods. But the scheduler orders a job by the class of its vcjob,
PodGroup or other owner, so users could get a high priority without using any quota. This module therefore charges such
a job as if its pods had the job's class. A job that then exceeds a quota falls back to the priority of its pods.
"""

from collections import Counter
from typing import TYPE_CHECKING, Any, NamedTuple, override

from vcsched.cache.policy import Policy
from vcsched.cache.writes.status_writer import reference_of
from vcsched.columns.change_log import Cursor
from vcsched.kube.link import Deleted, Event
from vcsched.kube.objects import ResourceQuota
from vcsched.model import readiness
from vcsched.model.rules import quota as rules
from vcsched.model.rules.quota import NONE, Amounts, Traits
from vcsched.model.status import TERMINATED

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job


class _Charge(NamedTuple):
    """What one job is charged against the quotas of its priority class.

    - `usage`: the amounts that the API server has not charged, by quota name.
    - `priority`: the priority that the job gets if it exceeds a quota.
    """

    usage: dict[str, Amounts]
    priority: int


class ClassQuotas(Policy):
    """Lowers the priority of jobs that exceed a ResourceQuota of their priority class.

    A job's charge is cached until the job changes, or until a quota with a PriorityClass scope changes its spec or its
    limits.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._cursor: Cursor[Job] = Cursor()
        self._quotas: dict[str, dict[str, ResourceQuota]] = {}  # those with a class scope, by namespace and name
        self._charges: dict[str, dict[Job, _Charge]] = {}  # by namespace
        self._outdated: set[str] = set()  # namespaces
        self.lowered: set[Job] = set()  # the jobs that have the priority of their pods

    @override
    def arrived(self, obj: Any) -> None:
        if type(obj) is ResourceQuota:
            self._read_quotas(obj.metadata.namespace)

    @override
    def leaves(self, message: Deleted) -> None:
        if message.kind is ResourceQuota:
            namespace, _, name = message.key.partition("/")
            self._read_quotas(namespace, without=name)

    def _read_quotas(self, namespace: str, without: str = "") -> None:
        """Reread the quotas of a namespace, except the one named `without`.

        The namespace's jobs are checked against the quotas before the next session.
        """
        quotas = self._cache.cluster_state.quotas.get(namespace, {})
        new = {name: quota for name, quota in quotas.items() if name != without and rules.selects_by_class(quota)}
        old = self._quotas.pop(namespace, {})
        if new:
            self._quotas[namespace] = new
        if old or new:
            self._outdated.add(namespace)
        if _terms(old) != _terms(new):
            self._cursor = Cursor()

    @override
    def begin_session(self) -> None:
        """Set the priorities of the jobs in the namespaces where a job or a quota has changed."""
        if not self._quotas and not self._outdated:
            return
        state = self._cache.cluster_state
        changed = self._cursor.take(state.job_log)
        if changed is None:
            changed = [*state.jobs.values(), *[job for jobs in self._charges.values() for job in jobs]]
        for job in changed:
            with state.object_faults.isolate(job):
                if job.attached and job.namespace in self._quotas and (charge := self._charge_of(job)).usage:
                    self._charges.setdefault(job.namespace, {})[job] = charge
                    self._outdated.add(job.namespace)
                elif self._charges.get(job.namespace, {}).pop(job, None) is not None:
                    self._outdated.add(job.namespace)
                    self._restore(job)
        for namespace in sorted(self._outdated):
            if self._charges.get(namespace):
                self._judge(self._charges[namespace], self._quotas[namespace])
            else:
                self._charges.pop(namespace, None)
        self._outdated.clear()

    def _charge_of(self, job: Job) -> _Charge:
        state, quotas = self._cache.cluster_state, self._quotas[job.namespace]
        stated, usage = state.job_priority(job.priority_class), dict[str, Amounts]()
        if not job.priority_class:
            return _Charge({}, stated)
        if not job.tasks and job.obj is not None:  # its pods may get the class, so only a ban is certain
            asked = rules.minimum_usage(job.obj.spec.min_resources or {}, max(1, job.min_available))
            for name, quota in quotas.items():
                banned = [entry for entry, hard in rules.read(quota.status.hard).items() if not hard]
                if rules.applies(quota, Traits(job.priority_class)) and any(
                    map(asked.get, map(rules.charged_as, banned))
                ):
                    usage[name] = asked
            default = state.job_priority("")
            return _Charge(usage if default < stated and job.phase != "Completed" else {}, default)
        lower = [t for t in job.tasks.values() if t.status not in TERMINATED and (t.pod.spec.priority or 0) < stated]
        kinds = [(task.form, task.role, task.pod.spec.priority_class_name) for task in lower]
        specs = {kind: task.pod.spec for kind, task in zip(kinds, lower, strict=True)}
        for kind, count in Counter(kinds).items():
            own = rules.traits_of(specs[kind])
            raised = own._replace(priority_class=job.priority_class)
            for name, quota in quotas.items():
                if rules.applies(quota, raised) and not rules.applies(quota, own):
                    rules.add(usage.setdefault(name, {}), rules.pod_usage(specs[kind]), count)
        return _Charge(usage, min([spec.priority or 0 for spec in specs.values()], default=stated))

    def _judge(self, charges: dict[Job, _Charge], quotas: dict[str, ResourceQuota]) -> None:
        """Check the jobs of one namespace against its `quotas`. Lower the priority of each job that exceeds a quota.

        The other jobs get their own priority back. Running jobs use the quotas first, and older jobs before newer ones.
        """
        left = {
            (name, entry, rules.charged_as(entry)): hard - rules.read(quota.status.used).get(entry, NONE)
            for name, quota in quotas.items()
            for entry, hard in rules.read(quota.status.hard).items()
        }
        for job in sorted(charges, key=lambda job: (not readiness.holding(job.counts), job.created, job.key)):
            with self._cache.cluster_state.object_faults.isolate(job):
                usage = charges[job].usage
                asked = {key: usage[key[0]].get(key[2], NONE) for key in left if key[0] in usage}
                if short := [key for key, amount in asked.items() if amount and amount > left[key]]:
                    self._lower(job, charges[job].priority, quotas[short[0][0]], short[0][1])
                else:
                    left |= {key: left[key] - amount for key, amount in asked.items()}
                    self._restore(job)

    def _lower(self, job: Job, priority: int, quota: ResourceQuota, entry: str) -> None:
        if job not in self.lowered:
            self.lowered.add(job)
            message = (
                f"priority class {job.priority_class} does not count, because ResourceQuota {quota.metadata.name} "
                f"allows it only {entry} {quota.status.hard[entry]} in all; the job has the priority of its pods"
            )
            event = Event(about=reference_of(job), type="Warning", reason="PriorityOverQuota", message=message)
            self._cache.outbox.send(event)
        self._set(job, priority)

    def _restore(self, job: Job) -> None:
        state = self._cache.cluster_state
        if job in self.lowered and state.jobs.get(job.key) is job and (job.obj is not None or job.bare):
            self._set(job, state.job_priority(job.priority_class))
        self.lowered.discard(job)

    def _set(self, job: Job, priority: int) -> None:
        if job.priority != priority:
            self._cache.cluster_state.priorities.set(job, priority)
            self._cache.accounting.touch(job)


def _terms(quotas: dict[str, ResourceQuota]) -> dict[str, object]:
    return {name: (quota.spec, quota.status.hard) for name, quota in quotas.items()}
