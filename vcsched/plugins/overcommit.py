"""overcommit: admits only as many gangs as would fit a slightly larger cluster (spec 05 §11.1).

The extra size is the *margin*. A job that is admitted but not yet running counts with its whole minimum, even if some
of its pods already run. The plugin never revokes an admission.

An admitted job is *passed over* if no node takes the job, or if its pods were not created in time. Such a job does not
keep other jobs from being admitted for idle resources. But it uses up the margin for jobs of equal or lower priority.
Otherwise a full cluster would admit its whole backlog, one margin at a time.

Idle resources of cordoned, unhealthy and control-plane nodes count as part of the margin. A job that is passed over and
exceeds its user's cap does not count at all.
"""

from collections.abc import Mapping
from functools import partial
from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import PERMIT, REJECT, Plugin
from vcsched.model.amounts.limits import excesses, listed
from vcsched.model.waiting.blocked import RetryHint
from vcsched.queues.reasons import held_for_admitted

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

_FACTOR = "overcommit-factor"
_DEFAULT = 1.2
_TEXT = "resource in cluster is overused"


class Overcommit(Plugin):
    name = "overcommit"

    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.factor = args.float(_FACTOR, _DEFAULT, about="Jobs are admitted up to this multiple of the cluster.")
        if not self.factor >= 1.0:
            self.factor = args.unusable(_FACTOR, self.factor, "at least 1", _DEFAULT)
        self._pods_within_s = args.duration_s(
            "pods-within", "5m", about="How long an admitted job without pods keeps its minimum."
        )

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        ssn.admitted_jobs.pods_within_s = self._pods_within_s
        queues = ssn.queue_table
        self._column = ssn.space.index
        self._used: list[float] = ssn.total_used.tolist()
        self._enlarged: list[float] = (ssn.total * self.factor).tolist()
        ssn.usable.refresh()
        self._enlargement: list[float] = (ssn.total * (self.factor - 1.0) + ssn.usable.out_of_service).tolist()
        self._promised: list[float] = (queues.admitted + queues.running_reserve).sum(axis=1).tolist()
        self._passed_over: dict[int, Mapping[str, float]] = {}
        ssn.job_enqueueable.add(self, self.vote, on_shortage=True)
        ssn.job_enqueued.add(self, self.admitted)

    def vote(self, job: Job) -> int:
        """Vote to admit a job if its minimum fits the cluster's size times `overcommit-factor`.

        The running pods and the jobs that were admitted before count as used.
        """
        if job.min_resources is None:
            return PERMIT
        found = excesses(job.min_resources, partial(self._promised_before, job.priority), self._idle_of)
        if not found:
            return PERMIT
        self._ssn.refusals.of_amounts(job, held_for_admitted, listed(_TEXT, "overused", found))
        lacking = found[0]
        free = partial(self._free_of, job.priority, lacking.name)
        hint = RetryHint(free, lacking.asked, ("overcommit", job.priority, lacking.name))
        self._ssn.retry_on_hint(job, hint)
        return REJECT

    def admitted(self, job: Job) -> None:
        """Count the minimum of a job that was just admitted as used, for the later votes of this session."""
        if job.min_resources is None:
            return
        for name, amount in self._ssn.admission_minimum(job).items():
            self._promised[self._column[name]] += amount

    def _promised_before(self, priority: int, name: str) -> float:
        """Return how much of the resource `name` the admitted jobs keep from a new job with this priority.

        Admitted jobs that cannot start count only if they have at least this priority. Together they count for no more
        than the amount by which the plugin enlarges the cluster.
        """
        column = self._column.get(name)
        if column is None:
            return 0.0
        if not self._ssn.cluster.passed_over.jobs:
            return self._promised[column]
        asked = self._passed_over_minimums(priority).get(name, 0.0) - self._ssn.usable.capped.passed_over(
            priority, column
        )
        return self._promised[column] + min(max(0.0, asked), self._enlargement[column])

    def _passed_over_minimums(self, priority: int) -> Mapping[str, float]:
        """Return the summed `minResources` of the admitted jobs that cannot start and have at least this priority."""
        asked = self._passed_over.get(priority)
        if asked is None:
            asked = self._passed_over[priority] = self._ssn.cluster.passed_over.asked_from(priority)
        return asked

    def _idle_of(self, name: str) -> float:
        column = self._column.get(name)
        return 0.0 if column is None else self._enlarged[column] - self._used[column]

    def _free_of(self, priority: int, name: str) -> float:
        """Return how much of a resource is still available to admit jobs of this priority."""
        return self._idle_of(name) - self._promised_before(priority, name)
