"""Tracks what each tenant, which is a namespace or a user, holds and requests in each queue (spec 11 A4)."""

from typing import TYPE_CHECKING, NamedTuple, override

from vcsched.columns.change_log import Cursor
from vcsched.columns.journal import SumLedger
from vcsched.model.job_names import user_of

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.plugins.fairshare.ledger import UsageLedger
    from vcsched.plugins.fairshare.settings import Settings


def tenants_of(job: Job, settings: Settings) -> tuple[str, ...]:
    """Return the tenants that a job is charged to: its namespace, and then its user if users count."""
    return (job.namespace, f"{job.namespace}/{user_of(job)}") if settings.has_users else (job.namespace,)


class Tenant:
    """A namespace or user that has jobs in a queue.

    - `held`: what the tenant holds, by resource name. It follows the placements and evictions of a session.
    - `need`: what the tenant's running and pending pods request of the resource that counts in the queue (see
      `Settings.key_of`), as of the start of the session.
    """

    __slots__ = ("held", "jobs", "need")

    def __init__(self, resources: tuple[str, ...]) -> None:
        self.jobs = 0
        self.need = 0.0
        self.held = dict.fromkeys(resources, 0.0)


class _Counted(NamedTuple):
    queue: str
    tenants: tuple[str, ...]
    held: tuple[float, ...]  # of `Settings.resources`
    need: float


class Tenants(SumLedger):
    """What each tenant (a namespace or user) holds and requests in each queue, as `of[queue][tenant]`.

    `contested` has the names of the queues in which jobs must be ordered by tenant. These are the queues that the
    plugin applies to, and that have jobs of several tenants.
    """

    def __init__(self, settings: Settings, ledger: UsageLedger) -> None:
        self._settings = settings
        self._ledger = ledger
        self._cursor: Cursor[Job] = Cursor()
        self._counted: dict[Job, _Counted] = {}
        self._moved: dict[tuple[Tenant, str], float] = {}  # by the operations of this session
        self.of: dict[str, dict[str, Tenant]] = {}
        self.contested: set[str] = set()

    def begin(self, ssn: Session) -> None:
        """Recount the jobs that have changed, and record the changes in the usage ledger."""
        changed = self._cursor.take(ssn.cluster.job_log)
        columns = [ssn.space.index.get(name) for name in self._settings.resources]
        cells = ssn.job_table.cells
        for job in [*self._counted, *ssn.jobs.values()] if changed is None else changed:
            with ssn.isolate(job):
                old, new = self._counted.pop(job, None), None
                if job.queue is not None:
                    held = tuple([0.0 if column is None else cells.alloc[column][job.row] for column in columns])
                    key = self._settings.key_of(job.queue_name)
                    column = ssn.space.index.get(key)
                    need = 0.0 if column is None else cells.requested[column][job.row]
                    if not job.tasks and job.pending_phase:
                        need = (job.min_resources or {}).get(key, 0.0)
                    new = self._counted[job] = _Counted(job.queue_name, tenants_of(job, self._settings), held, need)
                if old != new:
                    for counted, sign in (new, 1), (old, -1):
                        if counted is not None:
                            for name in counted.tenants:
                                self._count(name, counted, sign, ssn.now)

    def names(self, job: Job) -> tuple[str, ...]:
        """Return the job's namespace and, if users count, its `namespace/user`, as of the start of the session."""
        counted = self._counted.get(job)
        return () if counted is None else counted.tenants

    def _count(self, name: str, counted: _Counted, sign: int, now: float) -> None:
        queue, resources = counted.queue, self._settings.resources
        tenants = self.of.setdefault(queue, {})
        tenant = tenants.get(name) or tenants.setdefault(name, Tenant(resources))
        tenant.jobs += sign
        tenant.need += sign * counted.need
        for resource, amount in zip(resources, counted.held, strict=True):
            if amount:
                tenant.held[resource] += sign * amount
                self._ledger.hold((queue, name, resource), sign * amount, now)
        if not tenant.jobs:
            del tenants[name]
        if len(tenants) > len(counted.tenants) and self._settings.covers(queue):
            self.contested.add(queue)
        else:
            self.contested.discard(queue)
        if not tenants:
            del self.of[queue]

    @override
    def reset(self) -> None:
        for (tenant, resource), amount in self._moved.items():
            tenant.held[resource] -= amount
        self._moved.clear()

    @override
    def count(self, task: Task, sign: float) -> None:
        if task.job is None or (counted := self._counted.get(task.job)) is None:
            return
        for name in counted.tenants:
            tenant = self.of[counted.queue][name]
            for resource in tenant.held:
                amount = sign * task.request.get(resource)
                tenant.held[resource] += amount
                self._moved[tenant, resource] = self._moved.get((tenant, resource), 0.0) + amount
