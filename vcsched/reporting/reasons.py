"""Works out why a job waits. Conditions, events, metrics and all answers get that from `Diagnoser.diagnose`.

The refusal that an action has recorded is not enough. It names only the first check that failed, and it goes stale
while the job is blocked and the cluster changes. So capabilities, free resources and holds are judged again from the
current state, for the whole gang. Causes are looked for in this order:

1. the job's objects, its scheduling gates and its queue's state;
2. missing pods;
3. a pod that no node could take;
4. a quota or capability;
5. too few nodes, too few free resources, or a hold;
6. what a plugin or filter said at the last attempt.
"""

from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.cache.gangs.job_states import awaits_resume
from vcsched.conf.duration import wait_text
from vcsched.model.amounts.resources import costliest_first
from vcsched.model.job_names import kind_and_name
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.diagnosis import Diagnosis
from vcsched.model.waiting.notes import Why
from vcsched.model.waiting.texts import first_unfit
from vcsched.model.waiting.words import counted
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.reporting import preconditions, progress
from vcsched.reporting.capability import over_capabilities, would_get_a_raise
from vcsched.reporting.closed_nodes import closed_nodes, would_suffice
from vcsched.reporting.domains import is_confined, recounted
from vcsched.reporting.filters import refused_by_filters
from vcsched.reporting.findings import Findings
from vcsched.reporting.holders import held_in_sums, held_on_nodes
from vcsched.reporting.missing_pods import incomplete
from vcsched.reporting.scale_ups import NODES_MAY_HELP, omit_absent_nodes, with_scale_up
from vcsched.reporting.supply import JobDemand, Supply
from vcsched.reporting.type_limits import type_limits
from vcsched.resources.devices.devices import Devices
from vcsched.resources.devices.reporting import about_devices
from vcsched.resources.shared_gpus.ledger import SharedDevices
from vcsched.resources.volumes.reporting import about_claims, about_their_nodes

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.queues.demand import Needs
    from vcsched.reporting.borrowers import Borrowers
    from vcsched.shares.usable import Usable

_OF_FILTERS: Final = (messages.REFUSED, messages.REFUSED_OR_FULL)


class Diagnoser:
    """Explains why jobs wait, at the end of a session or between sessions. An instance serves one configuration.

    - `borrowers`: the queues that were borrowing in the last session.
    - `outage`: why no job can start at all, or None. The daemon sets it between sessions.
    """

    def __init__(self, cache: SchedulerCache, configuration: Configuration, usable: Usable) -> None:
        self._cache, self._state, self._compat = cache, cache.cluster_state, configuration.compatibility
        self.supply = Supply(cache, usable)
        self._findings = Findings(self.supply)
        self.borrowers: Borrowers | None = None
        self.outage: Why | None = None

    def diagnose(self, job: Job, *, is_brief: bool = False) -> Diagnosis:
        """Return why a job waits. `is_brief` skips the notes that are costly to compute and appear only in the full
        text.
        """
        if self.outage is not None and job.is_waiting():
            return Diagnosis([self.outage])
        found, cache = self.on_present_nodes(job, is_brief=is_brief), self._cache
        if job.scale_up is not None:
            found = with_scale_up(found, cache, job, job.scale_up)
        if cache.part(Autoscaler).is_on:
            omit_absent_nodes(found, cache, job)
        return found

    def on_present_nodes(self, job: Job, *, is_brief: bool) -> Diagnosis:
        """Return why a job cannot start on the existing nodes, ignoring its requests to an autoscaler."""
        why = self._apart_from_resources(job)
        is_refused = job.refusal is not None or job.reserved is not None or bool(job.fit_errors)
        if why is None and is_refused and (job.pending or (job.pending_phase and not job.is_ready())):
            found = self._of_resources(job, is_brief)
        else:
            why = why or progress.awaited_by_placed(self._cache, job)
            found = Diagnosis([] if why is None else [why])
        if found.causes:
            found.notes += self._pauses(job)
        return found

    def over_capabilities(self, job: Job, needs: Needs | None = None) -> list[Why]:
        """Return a reason for each capability that a job would exceed with `needs`, by default its current needs."""
        return over_capabilities(self._cache, job, needs)

    def _apart_from_resources(self, job: Job) -> Why | None:
        cache, queue, refusal = self._cache, job.queue, job.refusal
        if (why := preconditions.obstacle_of_objects(cache, job)) is not None or queue is None:
            return why
        if job.is_ready() and not job.pending:
            return None
        if why := preconditions.gated_or_closed(cache, job, queue) or progress.nominated(cache, job):
            return why
        if refusal is not None and refusal.stage not in codes.OF_RESOURCES:
            return refusal
        # Operators that create a PodGroup create its pods after admission. A Job waits only if it is deferred.
        awaits_admission = refusal is not None and job.pending_phase
        creates_later = awaits_resume(job) or (job.derived is None and kind_and_name(job)[0] != "Job")
        if awaits_admission and (job.pending or creates_later):
            return None
        return incomplete(cache, job)

    def _of_resources(self, job: Job, is_brief: bool) -> Diagnosis:
        demand, finding = self._findings.of(job)
        task = first_unfit(job) or next(iter(job.pending.values()), None)
        fit = None if task is None else job.fit_errors.get(task.uid)
        limits, short = self._limits(demand), None
        if lasting := self._obstacle_of_pods(job, task, fit) or finding.misfit:
            found = Diagnosis([lasting, *limits])
        elif lasting := finding.too_few_nodes:
            found = Diagnosis([*limits, messages.NEEDS_CLOSED_NODES() if would_suffice(demand) else lasting])
        elif not job.pending and any(each.message is messages.QUOTA_FULL for each in limits):
            found = Diagnosis(limits)  # which nodes its pods can use is not known yet
        else:
            short = finding.shortage
            found = Diagnosis(self._temporary_causes(demand, limits, short, fit))
        self._add_context(found, demand, task)
        if fit is not None and not is_brief and found.causes[-1].message in _OF_FILTERS:
            found.notes += type_limits(self._state, demand, fit)
        if any(cause.stage in NODES_MAY_HELP for cause in found.causes):
            found.notes += closed_nodes(self._state, demand)
        if short is not None and not (is_brief or limits):
            found.notes += self._shortage_notes(demand, str(short.facts["resource"]))
        if job.deferral is not None and job.deferral.holds(self._cache.clock()):
            found.notes.append(job.deferral.note)
        return found

    def _shortage_notes(self, demand: JobDemand, name: str) -> list[Why]:
        """Return notes on why a resource is short: nodes are down, or other queues use the resource."""
        queue, notes = demand.job.queue, []
        if count := self.supply.down(demand, name):
            notes.append(messages.NODES_DOWN(nodes=counted(count, "more node"), verb="is" if count == 1 else "are"))
        if is_paused := bool(self._cache.evictor.pause):
            notes.append(messages.EVICTIONS_PAUSED())
        if self.borrowers is not None and queue is not None:
            amount, shared = demand.needs.amounts.get(name, 0.0), demand.needs.share_name(name)
            notes += self.borrowers.notes(queue, shared, amount, demand.kinds)
            is_deferred = demand.job.deferral is not None and demand.job.deferral.holds(self._cache.clock())
            is_unexplained = bool(notes) and notes[-1].message is messages.BORROWED and not (is_deferred or is_paused)
            if is_unexplained and self.borrowers.are_within_reach(queue, shared, amount):
                notes.append(messages.NO_VICTIMS())
            if name in costliest_first(demand.needs.amounts)[:1]:
                notes += self.borrowers.beyond_share(queue, shared, amount)
        return notes

    def _obstacle_of_pods(self, job: Job, task: Task | None, fit: FitRecord | None) -> Why | None:
        placeholders = self._cache.placeholders
        if placeholders.awaited(job)[0] and (obstacle := placeholders.obstacle(job)):
            return messages.LATER_PODS_UNFIT(obstacle=obstacle)
        problem = "" if task is None else self._state.part(SharedDevices).problem(task.form)
        if problem and (fit is None or not fit.is_for_room):
            return Why(codes.UNFIT, problem)
        return None if fit is None else fit.unmet

    def _limits(self, demand: JobDemand) -> list[Why]:
        """Return a job's reasons for waiting that would remain even with more free nodes: capabilities, quotas and
        other limits.
        """
        refusal, limits = demand.job.refusal, self.over_capabilities(demand.job, demand.needs)
        if refusal is None or refusal.message in messages.OVER_ANY_CAPABILITY:
            return limits
        if refusal.message in (messages.HELD_FOR_PURCHASES, messages.HELD_FOR_ADMITTED, messages.CAP_KEPT):
            return limits or [refusal]
        return [*limits, refusal] if refusal.stage in (codes.LIMIT, codes.QUOTA) else limits

    def _temporary_causes(
        self, demand: JobDemand, limits: list[Why], short: Why | None, fit: FitRecord | None
    ) -> list[Why]:
        """Return the reasons why a job must wait although it would fit its usable nodes if they were empty.

        `limits` are the limits that it exceeds, `short` is its lack of free resources, if any, and `fit` has the filter
        results of its last attempt.
        """
        job, refusal = demand.job, demand.job.refusal
        domain = None if refusal is None else refusal.domain
        held = None if short or is_confined(refusal) else held_on_nodes(self.supply, demand, domain)
        if refusal is not None and refusal.stage == codes.TOPOLOGY and not held:
            short = recounted(self.supply, demand, refusal, lacks_nodes=short is not None)
        elif refusal is None and not (short or held or limits):
            short = refused_by_filters(job, fit)
        if short and job.reserved is not None:
            short = progress.reserved(job.reserved, self._cache.clock(), is_guessed=job.reserved_by_guess)
        if short:
            return [*limits, short]
        if limits:
            return [*limits, held] if held else self._with_advice(demand, limits)
        return self._held_or_refused(job, held)

    def _held_or_refused(self, job: Job, held: Why | None) -> list[Why]:
        """Return why a job waits although enough resources are idle and no limit is exceeded.

        There are two possible causes. `held` says that the job's nodes are held for another job. `job.refusal` says
        what refused the job at its last attempt, and is left out if it only follows from the hold.
        """
        refusal = None if job.refusal is None else held_in_sums(self._cache, job, job.refusal)
        if held is None or refusal is None:
            return [why for why in (held, refusal) if why is not None]
        if refusal.message is messages.QUEUE_HELD and self._state.limits.over(job):
            return [refusal]  # a new node would not help
        is_separate = refusal.stage == codes.SHARE and refusal.message is not messages.SHARE_USED
        return [held, refusal] if is_separate else [held]

    def _with_advice(self, demand: JobDemand, limits: list[Why]) -> list[Why]:
        """Return `limits`, the reasons that name the limits which a job exceeds.

        If the only limit is a capability, and raising it is sure to start the job, return a reason that advises this
        instead.
        """
        if len(limits) > 1 or limits[0].message is not messages.OVER_CAPABILITY:
            return limits
        widest = self._state.limits.over(demand.job)[-1]
        if not would_get_a_raise(self._cache, demand, widest):
            return limits
        advice = messages.RAISE_CAPABILITY(**limits[0].facts)
        advice.context = advice.sentence
        return [advice]

    def _add_context(self, found: Diagnosis, demand: JobDemand, task: Task | None) -> None:
        """Add context to a diagnosis: pods of later stages, the shard, excluded nodes, and a pod's claims."""
        first, later = found.causes[0], self._cache.placeholders.awaited(demand.job)[0]
        if later and first.message is not messages.LATER_PODS_UNFIT:
            found.scopes.append(messages.WITH_LATER_PODS(pods=counted(later, "pod")))
        if first.stage not in (codes.UNFIT, codes.NO_ROOM, codes.UNMET):
            return
        if (shard := self._cache.options.shard) and first.stage != codes.UNMET:
            found.scopes.append(messages.IN_SHARD(shard=shard))
        is_of_filter = first.stage == codes.UNMET or first.message in _OF_FILTERS
        excluded = next((kind.fit.excluded for kind in demand.kinds if kind.fit and kind.is_narrowed), None)
        if excluded is not None and excluded.reasons and not is_of_filter:
            found.notes.append(messages.EXCLUDED(reasons=" · ".join(excluded.reasons)))
        if task is None or not task.held:
            return
        if (is_of_filter or excluded is not None) and (claims := about_claims(self._state, task)):
            found.notes.append(messages.CLAIMS(claims=claims, nodes=about_their_nodes(self._state, task)))
        if first.stage != codes.UNMET and (devices := about_devices(self._state.part(Devices), task)):
            found.notes.append(Why("", devices))

    def _pauses(self, job: Job) -> list[Why]:
        steady, notes = self._cache.steady(), []
        if steady < job.pause.until < inf:
            notes.append(messages.PAUSED(cause=job.pause.cause, wait=wait_text(job.pause.until - steady)))
        pause = self._cache.evictor.overtaken.pause_of(job, steady)
        if pause is not None and not self._compat.ignores_foreign_nominations:
            notes.append(messages.OVERTAKEN(cause=pause.cause, wait=wait_text(pause.until - steady)))
        return notes
