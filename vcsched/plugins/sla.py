"""sla: a job that has waited too long comes first, and is admitted despite later plugins (spec 05 §11.2).

The longest wait is set in the job's PodGroup, or else by the argument `sla-waiting-time`. After that time, the plugin
votes to admit the job and to keep its pods pipelined. This vote overrules later tiers, except a ResourceQuota.

If such a job is admitted but cannot start, its minimum still counts against the admission of other jobs, as long as the
nodes could ever take the job. This does not depend on the plugin's tier.
"""

import math
from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import ABSTAIN, PERMIT, Plugin, compare
from vcsched.kube.keys import SLA_WAITING_TIME_SHORT
from vcsched.model.gotext import parse_duration

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job


class Sla(Plugin):
    name = "sla"

    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._default: float | None = None  # seconds
        self._overdue: dict[str, Job] = {}  # admitted jobs past their deadline that could not start, by key
        self._nodes_version = -1
        text = args.str(SLA_WAITING_TIME_SHORT, about="Longest wait of a job that states none, such as 1h.")
        if text:
            waiting = parse_duration(text)
            if waiting is not None and waiting > 0:
                self._default = waiting
            else:
                args.unusable(SLA_WAITING_TIME_SHORT, text, "a duration above 0 such as 30m or 1h", None)

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        ssn.job_order.add(self, self.earlier_deadline_first, key=self.order_key, lasts=True)
        ssn.job_enqueueable.add(self, self.vote)
        ssn.job_pipelined.add(self, self.vote)
        ssn.keeps_minimum.add(self, self.keeps_minimum)

    @override
    def close(self, ssn: Session) -> None:
        """Decide again whether the admitted jobs that are past their deadlines keep their minimums reserved.

        Only the jobs that have changed are checked, or all of them if any node has changed.
        """
        version, self._nodes_version = self._nodes_version, ssn.cluster.node_log.position
        changed = [*ssn.touched, *ssn.cluster.departed] if version == self._nodes_version else list(self._overdue)
        for key in changed if self._overdue else ():
            job = self._overdue.pop(key, None)
            if job is not None and job.attached and not job.has_started():
                with ssn.isolate(job):
                    ssn.pass_over(job)

    def keeps_minimum(self, job: Job) -> bool:
        """Return whether an admitted job that cannot start now should still count against the admission of other jobs.

        That is so if the job is past its deadline, and only lacks resources that other pods use.
        """
        if self.vote(job) != PERMIT:
            return False
        self._overdue[job.key] = job
        ssn = self._ssn
        if job.pause.lasts(ssn.steady) or any(fit.counts and not fit.is_for_room for fit in job.fit_errors.values()):
            return False
        return ssn.usable.could_start(job, ssn.steady)

    def deadline(self, job: Job) -> float | None:
        """Return the unix time from which the job has waited too long, or None if it may wait for ever."""
        waiting = job.waiting_time if job.waiting_time is not None else self._default
        return None if waiting is None else job.created + waiting

    def earlier_deadline_first(self, a: Job, b: Job) -> int:
        """Compare two jobs so that the earlier deadline comes first, and jobs without a deadline last."""
        mine, other = self.deadline(a), self.deadline(b)
        if mine is None or other is None:
            return compare(mine is None, other is None)
        return compare(mine, other)

    def order_key(self, job: Job) -> float:
        """Return a job's sort key: its deadline, or infinity if it has none."""
        deadline = self.deadline(job)
        return math.inf if deadline is None else deadline

    def vote(self, job: Job) -> int:
        """Permit a job that is past its deadline. Otherwise abstain, and schedule a session for the deadline."""
        deadline = self.deadline(job)
        if deadline is None:
            return ABSTAIN
        if self._ssn.now >= deadline:
            return PERMIT
        self._ssn.wake_at(deadline)
        return ABSTAIN
