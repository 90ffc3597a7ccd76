"""Finds the blocked jobs whose reason for waiting has changed, although the jobs themselves have not.

A blocked job is retried only when it might start. Its reason can change earlier, for example from a full queue to a
full cluster. So after any change in the cluster, the waiting jobs are diagnosed again.

To save time, similar jobs form a group, of which one job is diagnosed at a time. If that job has a new reason code, the
rest of its group becomes *urgent*, and is diagnosed first. When a node changes, all jobs become urgent. Rate limits
bound both the CPU time and the resulting writes.
"""

from collections import OrderedDict
from collections.abc import Hashable
from itertools import chain, islice
from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.cache.sums.withheld import Withheld
from vcsched.model.object_faults import FAULTS
from vcsched.model.waiting import codes
from vcsched.reporting.notices import NEW_REASON_DELAY_S, has_lasted
from vcsched.reporting.similar_jobs import Group, SimilarJobs, signature_of

if TYPE_CHECKING:
    from vcsched.framework.session import Session

JOBS_PER_S: Final = 4
"""How many waiting jobs are routinely diagnosed again per second, not counting urgent ones.

The rate is low because this work never ends: a busy cluster changes all the time.
"""
BATCH: Final = 100
"""The maximum number of urgent jobs that one session diagnoses. Other jobs have a separate limit of the same size."""
BURST: Final = 5_000
"""How many jobs can be marked for an urgent new diagnosis because a similar job has a new reason.

This budget refills at `JOBS_PER_S`.
"""
LASTING_S: Final = 60.0
"""How long a minor change of a job's reason must last before similar jobs are urgently diagnosed again.

A change is minor if the code stays the same, or goes from `no room` to `held`. In a full cluster, a whole backlog
changes in that way whenever pods end, and soon changes back.
"""


class Review:
    """Diagnoses waiting jobs again, a batch at a time, to find those whose reported reason is out of date.

    Batches are `NEW_REASON_DELAY_S` seconds apart. While urgent jobs keep showing new reasons, every session runs a
    batch.
    """

    def __init__(self) -> None:
        self._jobs = SimilarJobs()
        self._turns: OrderedDict[Hashable, None] = OrderedDict()  # the groups that may have outdated jobs
        self._urgent: dict[str, object] = {}  # an ordered set of job keys
        self._after_node: dict[str, object] = {}  # the keys to review after a node change; few have a new reason
        self._credit = float(BURST)
        self._version = self._batch_version = 0  # of the cluster and its holds, now and at the last batch
        self._changes = self._nodes = -1
        self._holds: list[object] = []  # at the last batch
        self._batch_at = self._next_at = -inf

    def advance(self, ssn: Session) -> None:
        """Diagnose the next batch of waiting jobs if one is due, and set a reminder for each whose reason changed."""
        is_first = self._changes < 0  # after a reload, jobs wait already
        self._note_changes(ssn)
        for key in ssn.cluster_state.pending_jobs() if is_first else ssn.touched:
            self._note_diagnosed(ssn, key)
        has_work = bool(self._turns or self._urgent or self._after_node) or self._batch_version != self._version
        if ssn.steady < self._next_at or not has_work:
            return
        earned = JOBS_PER_S * (ssn.steady - self._batch_at)
        self._batch_at, self._next_at = ssn.steady, ssn.steady + NEW_REASON_DELAY_S
        self._credit = min(float(BURST), self._credit + earned)
        self._schedule_reviews(ssn)
        for key in list(islice(chain(self._urgent, self._after_node), BATCH)):
            if self._changed_codes(ssn, key) is not None:
                self._next_at = ssn.steady
        self._take_turns(ssn, int(min(float(BATCH), earned)))

    def _note_changes(self, ssn: Session) -> None:
        changes = ssn.cluster_state.changes
        if self._changes != changes:
            self._changes, self._version = changes, self._version + 1
        elif ssn.touched and self._batch_version == self._version and _holds(ssn) != self._holds:
            self._version += 1  # holds also begin and end with time alone

    def _note_diagnosed(self, ssn: Session, key: str) -> None:
        """Note that a job has just been diagnosed.

        The job moves to the end of its group of similar jobs. If the job no longer waits, it leaves the group.
        """
        self._jobs.discard(key)
        self._urgent.pop(key, None)
        self._after_node.pop(key, None)
        job = ssn.jobs.get(key)
        if job is not None and job.verdict is not None and job.is_waiting():
            with ssn.isolate(job):
                signature = signature_of(job, job.verdict.code, has_capability=bool(ssn.limits.over(job)))
                self._jobs.add(key, signature, self._version)

    def _schedule_reviews(self, ssn: Session) -> None:
        """After any change, queue each group of similar jobs for a new diagnosis. After a node changes, mark as urgent
        all waiting jobs that this session has not already diagnosed."""
        if self._batch_version != self._version:
            self._batch_version, self._holds = self._version, _holds(ssn) if self._jobs.groups else []
            self._turns.update(dict.fromkeys(self._jobs.groups))
        if self._nodes != (nodes := ssn.cluster_state.node_log.position):
            self._nodes = nodes
            self._after_node.update(self._jobs.signatures)
            for key in ssn.touched:
                self._after_node.pop(key, None)

    def _take_turns(self, ssn: Session, count: int) -> None:
        """Diagnose up to `count` jobs, cycling through the queued groups.

        From each group, take the job whose last diagnosis is the oldest.
        """
        while count and self._turns:
            signature = self._turns.popitem(last=False)[0]
            group = self._jobs.groups.get(signature)
            if group is None or group.versions[key := next(iter(group.versions))] == self._version:
                continue
            self._turns[signature], count = None, count - 1
            if key not in self._urgent:
                self._sample(ssn, group, key)

    def _sample(self, ssn: Session, group: Group, key: str) -> None:
        """Diagnose the job `key` as a sample of its group.

        If the result suggests that the group's other jobs have a new reason too, mark the outdated ones as urgent.
        """
        change = self._changed_codes(ssn, key)
        if change is None:
            group.differs_since = inf
            return
        group.differs_since = min(group.differs_since, ssn.steady)
        is_minor = change[0] == change[1] or change == (codes.NO_ROOM, codes.HELD)
        if not is_minor or ssn.steady - group.differs_since >= LASTING_S:
            oldest = islice(group.versions.items(), int(self._credit))
            others = [other for other, version in oldest if version != self._version]
            self._urgent.update(dict.fromkeys(others))
            self._credit, self._next_at, group.differs_since = self._credit - len(others), ssn.steady, inf

    def _changed_codes(self, ssn: Session, key: str) -> tuple[str, str] | None:
        """Diagnose the job `key` again. If its reason has changed, return (old code, new code), and otherwise None.

        A change also sets a reminder, so that a later session reports the new reason.
        """
        self._note_diagnosed(ssn, key)
        job = ssn.jobs.get(key)
        if job is None or (said := job.verdict) is None:
            return None
        try:
            found = ssn.diagnoser.diagnose(job, is_brief=True)
        except FAULTS as error:
            ssn.cluster.object_faults.add(job, error)
            return None
        if not found.causes or found.repeats(said) or found.key == said.other:
            return None
        has_lasted(ssn, job, said, found)
        return said.code, found.code


def _holds(ssn: Session) -> list[object]:
    return [(hold.job.key if hold.job else "", hold.purpose, hold.rows) for hold in ssn.part(Withheld).table().holds]
