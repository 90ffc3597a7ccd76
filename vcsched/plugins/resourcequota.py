"""resourcequota: admits no gang whose pods a ResourceQuota of its namespace would refuse (spec 05 §11.3).

The API server charges a pod to the quota when the pod is created. So the plugin checks only the pods of a gang's
minimum that do not exist yet. The missing pods of gangs that were admitted earlier count as used.

Resource names and scopes are interpreted as by the API server. A scope is matched against a pod of the gang, or else
against the PodGroup. If neither decides the match, the quota is left to the API server.

Quota is reserved for the first refused job in job order that has waited long: its minimum counts as used for the jobs
behind it. Otherwise smaller jobs would starve it.

With `quotaAsWritten`:

- The whole minimum is checked.
- Names are compared as written, and scopes are ignored.
- Only the admissions of the same session count.
- An earlier tier can overrule the plugin.
"""

from collections import Counter
from collections.abc import Mapping
from typing import TYPE_CHECKING, Final, NamedTuple, override

from vcsched.framework.orders import job_less, job_queue
from vcsched.framework.plugin import PERMIT, REJECT, Plugin
from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.lengths import likely_ends
from vcsched.model.rules import quota as rules
from vcsched.model.rules.quota import NONE, Amounts, Traits, read
from vcsched.model.status import RELEASING, TERMINATED
from vcsched.model.waiting import messages
from vcsched.model.waiting.notes import Why
from vcsched.model.waiting.words import named
from vcsched.queues.demand import Needs
from vcsched.shares.admitted import copies_of_minimum, lacks_pods

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Quantity, ResourceQuota
    from vcsched.model.job import Job
    from vcsched.model.task import Task

STATUS_LAG_S: Final = 30.0
"""How long a quota's status may still count a pod that has ended."""


class Excess(NamedTuple):
    """One resource in which a job would exceed a ResourceQuota.

    `held` is the amount that is reserved for other jobs, and `holder` is the first of those jobs.
    """

    name: str
    asked: Quantity
    used: Quantity
    hard: Quantity
    holder: Job | None = None
    held: Quantity = 0

    def numbers(self) -> str:
        name = self.name
        held = "" if self.holder is None else f", another {rules.human(name, self.held)} promised"
        used = f"{rules.human(name, self.used)} of {rules.human(name, self.hard)} used"
        return f"{name} {used}{held}, {rules.human(name, self.asked)} asked"


class _Promised(NamedTuple):
    """What one ResourceQuota will charge for the pods that admitted jobs have yet to create.

    `amounts` has the sum for each entry of the quota, and `holders` the first job that adds to each entry.
    """

    amounts: Amounts
    holders: dict[str, Job]


class QuotaAdmission(Plugin):
    name = "resourcequota"

    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._refused: dict[str, Job] = {}  # by key, the jobs that exceeded a quota at their last vote
        self._unfit_since: dict[str, float] = {}  # by key, those in line that a quota's status alone rules out
        self._is_new = True  # nothing has been voted on since the restart or reload

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        self._first: dict[tuple[str, str], Job | None] = {}  # in line, by namespace and name of the quota
        for key in ssn.cluster.departed:
            self._refused.pop(key, None)
            self._unfit_since.pop(key, None)
        self._as_written = ssn.compat.quota_as_written
        self._promised: dict[tuple[str, str], _Promised] = {}  # by namespace and name of the quota
        self._is_counted = self._as_written  # whether `_promised` has the admissions of earlier sessions
        ssn.job_enqueueable.add(self, self.vote, is_limit=not self._as_written)
        ssn.job_enqueued.add(self, self.admit)
        ssn.limited.add(self, self.limited)

    def vote(self, job: Job) -> int:
        """Permit a job if its minimum fits every ResourceQuota of its namespace, and reject it otherwise."""
        if self._is_new:  # the first in line may be voted on last, as a borrower is
            waiting, self._is_new = self._ssn.cluster.waiting_admission, False
            faults = self._ssn.cluster.object_faults
            refused = faults.select(waiting.values(), lambda each: self._has_waited(each) and self._full(each))
            self._refused = {each.key: each for each in refused}
            self._first.clear()
        found = self._full(job)
        ssn, was_refused = self._ssn, self._refused.pop(job.key, None) is job
        if was_refused != (found is not None) and self._has_waited(job):
            self._first.clear()
        if found is None:
            return PERMIT
        self._refused[job.key] = job
        ssn.refusals.of_amounts(job, None, _text(found[1]))
        ssn.retry_on(job, None)
        if any(each.holder is not None and each.holder.pending_phase for each in found[1]):
            ssn.retry_on(job, ssn.blocked_jobs.later())  # the pods that the holder waits for grow older
        return REJECT

    def limited(self, job: Job, needs: Needs) -> Why | None:
        """Return a reason that names the ResourceQuota that keeps a job from being admitted, or None."""
        found = self._full(job) if job.pending_phase else None
        if found is None:
            return None
        name, excesses = found
        numbers = " · ".join([e.numbers() for e in excesses])
        holder = next((e.holder for e in excesses if e.holder is not None), None)
        kept = f"; {named(holder, job.namespace)} goes first, and its pods do not all exist yet" if holder else ""
        full = ", ".join([e.name for e in excesses])
        return messages.QUOTA_FULL(quota=name, namespace=job.namespace, usage=numbers, resources=full, holder=kept)

    def admit(self, job: Job) -> None:
        """Count an admitted job's pods that do not exist yet against the quotas of its namespace."""
        for name, quota in self._quotas(job):
            promised = self._promised.setdefault((job.namespace, name), _Promised({}, {}))
            asked = self._asked(job, quota)
            rules.add(promised.amounts, asked)
            for entry in () if self._as_written else asked:
                promised.holders.setdefault(entry, job)

    def _quotas(self, job: Job) -> list[tuple[str, ResourceQuota]]:
        """Return the (name, ResourceQuota) pairs of the job's namespace, sorted by name.

        As a side effect, once in each session, count the missing pods of the jobs that earlier sessions admitted. That
        is put off until here so that a cluster without quotas does no such work.
        """
        quotas = sorted(self._ssn.cluster.quotas.get(job.namespace, {}).items())
        if quotas and not self._is_counted:
            self._is_counted = True
            for other in self._ssn.admitted_jobs.needing_quota(self._ssn):
                self.admit(other)
        return quotas

    def _full(self, job: Job) -> tuple[str, list[Excess]] | None:
        """Return the name of the first quota that the job's minimum would exceed, with the excesses, or None."""
        for name, quota in self._quotas(job):
            promised = self._promised.get((job.namespace, name)) or _Promised({}, {})
            found = self._excesses(job, quota, promised)
            if not found and (first := self._first_in_line(job.namespace, quota)) and job_less(self._ssn, first, job):
                kept = self._asked(first, quota)
                found = self._excesses(
                    job, quota, _Promised(rules.add(dict(kept), promised.amounts), dict.fromkeys(kept, first))
                )
            if found:
                return name, found
        return None

    def _has_waited(self, job: Job) -> bool:
        return job.created <= self._ssn.now - rules.KEEPS_PLACE_S and not self._as_written

    def _first_in_line(self, namespace: str, quota: ResourceQuota) -> Job | None:
        """Return the refused job for which a part of the quota is reserved, or None.

        This is the first job in job order that has waited long enough, and that will fit the quota once running pods
        end.
        """
        ssn, key = self._ssn, (namespace, quota.metadata.name)
        if key not in self._first:
            line, self._first[key] = job_queue(ssn), None
            for job in self._refused.values():
                is_open = job.queue is not None and job.queue.is_open()
                if job.namespace == namespace and job.pending_phase and is_open and self._has_waited(job):
                    line.push(job)
            jobs = [job for job in ssn.jobs.values() if job.namespace == namespace] if line else []
            while line and self._first[key] is None:
                if self._asked(job := line.pop(), quota) and self._will_fit(job, jobs):
                    self._first[key] = job
        return self._first[key]

    def _will_fit(self, job: Job, others: list[Job]) -> bool:
        """Return whether a job will fit all its quotas once running pods end. `others` has the jobs of its namespace.

        Only pods that are likely to end are assumed to end. A quota's status may report usage that no known pod
        explains. That usage may belong to a pod that has just ended, so it rules the job out only after `STATUS_LAG_S`.
        """
        now, is_unfit = self._ssn.now, False
        tasks = [task for other in others for task in other.tasks.values() if task.status not in TERMINATED]
        ending = [task for task in tasks if likely_ends(task, job, now)]
        for _, quota in self._quotas(job):
            hard, used = read(quota.status.hard), read(quota.status.used)
            known, freed = _usage(tasks, quota), _usage(ending, quota)
            for name, amount in self._asked(job, quota).items():
                entry = rules.charged_as(name)
                most = hard[name] - amount + freed.get(entry, NONE)
                if known.get(entry, NONE) > most:
                    return False
                is_unfit = is_unfit or used.get(name, NONE) > most
        if not is_unfit:
            self._unfit_since.pop(job.key, None)
        return not is_unfit or now < self._unfit_since.setdefault(job.key, now) + STATUS_LAG_S

    def _excesses(self, job: Job, quota: ResourceQuota, promised: _Promised) -> list[Excess]:
        listed, status = minimum_of(job), quota.status
        hard, used, written = read(status.hard), read(status.used), read(listed)
        return [
            Excess(
                name,
                listed[name] if written.get(name) == amount else rules.quantity_of(amount),
                status.used.get(name, "0"),
                status.hard[name],
                promised.holders.get(name),
                rules.quantity_of(promised.amounts.get(name, NONE)),
            )
            for name, amount in self._asked(job, quota).items()
            if used.get(name, NONE) + promised.amounts.get(name, NONE) + amount > hard[name]
        ]

    def _asked(self, job: Job, quota: ResourceQuota) -> Amounts:
        """Return what a quota will charge for the pods of the job's minimum that do not exist yet, by quota entry."""
        hard = read(quota.status.hard)
        if self._as_written:
            return {name: amount for name, amount in read(minimum_of(job)).items() if name in hard}
        if not lacks_pods(job) or not rules.applies(quota, _traits(job)):
            return {}
        staying = [task for task in job.tasks.values() if task.status not in TERMINATED and task.status != RELEASING]
        missing = rules.add(
            {}, rules.minimum_usage(minimum_of(job), job.min_available), copies_of_minimum(self._ssn, job)
        )
        rules.add(missing, _usage(staying, quota), -1)
        return {name: amount for name in hard if (amount := missing.get(rules.charged_as(name), NONE)) > 0}


def _usage(tasks: list[Task], quota: ResourceQuota) -> Amounts:
    """Return what a quota charges for these pods."""
    usage: Amounts = {}
    specs = {(task.form, task.role): task.pod.spec for task in tasks}
    for kind, pods in Counter((task.form, task.role) for task in tasks).items():
        if rules.applies(quota, rules.traits_of(specs[kind])):
            rules.add(usage, rules.pod_usage(specs[kind]), pods)
    return usage


def _traits(job: Job) -> Traits:
    """Return the properties by which quota scopes will match the pods that a job has yet to create.

    They are read from an existing pod of the job, or else from its PodGroup.
    """
    if (task := next(iter(job.tasks.values()), None)) is not None:
        return rules.traits_of(task.pod.spec)
    minimum = job.min_resources or {}
    return Traits(job.priority_class or None, False if minimum.get(CPU) or minimum.get(MEMORY) else None)


def _text(found: list[Excess]) -> str:
    """Return Volcano's message for these excesses of a quota."""
    asked, used, hard = (
        ",".join(f"{name}={quantity}" for name, quantity in zip((e.name for e in found), column, strict=True))
        for column in ([e.asked for e in found], [e.used for e in found], [e.hard for e in found])
    )
    return f"resource quota insufficient, requested: {asked}, used: {used}, limited: {hard}"


def minimum_of(job: Job) -> Mapping[str, Quantity]:
    """Return the `spec.minResources` of a job's PodGroup as written, or {} if it is not set."""
    return (job.obj.spec.min_resources if job.obj is not None else None) or {}
