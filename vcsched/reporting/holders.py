"""Finds the hold that keeps a job from using idle resources, and names the holder in the job's reason."""

from math import inf
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.amounts.resources import costliest_first, human
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import as_holder, time_text
from vcsched.queues.reasons import held_for_admitted
from vcsched.reporting.domains import in_best_domain

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.waiting.hold import Hold
    from vcsched.model.waiting.notes import DomainNeed, Why
    from vcsched.reporting.supply import JobDemand, Supply


def held_on_nodes(supply: Supply, demand: JobDemand, domain: DomainNeed | None) -> Why | None:
    """Return a reason that names the hold which keeps a job off a node that it needs, or None if no hold does.

    The job needs a held node in two cases: its pods would fit if there were no holds, or filters refuse all other
    nodes. If `domain` is given, the pods must fit into one topology domain.
    """
    table, state, now = supply.cache.withheld.table(), supply.state, supply.cache.clock()
    for kind in demand.kinds if len(table.rows) else ():
        scope = table.scope_of(demand.job, now + (state.lengths.declared_s(kind.task) or inf))
        closed = frozenset[int]() if kind.fit is None else kind.fit.closed_to_job
        if not (len(entries := table.entries(scope)) or closed):
            continue
        rows = table.rows[entries]
        slots, left = in_best_domain(state, domain, supply.slots(kind))[1], supply.slots(kind, scope)
        if slots.total >= kind.count > in_best_domain(state, domain, left)[1].total:
            needed = entries[slots.by_row[rows] > left.by_row[rows]]
        elif closed:  # a reservation within a share also holds against borrowers of a higher priority, or short ones
            entries = table.entries((-inf, scope[1], inf, ""))
            needed = entries[[row in closed for row in table.rows[entries].tolist()]]
        else:
            continue
        if kind.fit is not None and kind.fit.at_limit:  # the end of a hold would not open these nodes
            needed = needed[~np.isin(table.rows[needed], list(kind.fit.at_limit))]
        if len(needed) and (node := state.node_at[table.rows[needed[0]]]) is not None:
            hold = table.holds[table.of[needed[0]]]
            message = messages.DOMAIN_HELD if domain is not None and left.total >= kind.count else messages.NODE_HELD
            return message(node=node.name, **_facts(hold, demand.job.namespace, now))
    return None


def held_in_sums(cache: SchedulerCache, job: Job, refusal: Why) -> Why:
    """Return `refusal`, the reason why admission or a queue capability refused a job, reworded if a hold is the real
    cause.

    The new wording names the other job for which the capability or the cluster's resources are held.
    """
    if refusal.holder and (known := _hold_of(cache, refusal.holder)) is not None:
        return messages.QUEUE_HELD(
            queue=job.queue_name, size=_size(known), **_facts(known, job.namespace, cache.clock())
        )
    if refusal.message not in (messages.OVER_CAPABILITY, messages.CLUSTER_HELD):
        return refusal
    table, is_of_queue = cache.withheld.table(), refusal.message is messages.OVER_CAPABILITY
    hold = table.first_in.get(job.queue_name) if is_of_queue else table.admitted
    is_known = hold is not None and hold.job is not job
    facts = _facts(hold, job.namespace, cache.clock()) if hold and is_known else held_for_admitted().facts
    if not is_of_queue:
        return messages.CLUSTER_HELD(**facts)
    return messages.QUEUE_HELD(queue=refusal.facts["queue"], size=_size(hold) if hold and is_known else "", **facts)


def with_holder(cache: SchedulerCache, job: Job, denial: Why) -> Why:
    """Return `denial`, the reason why a queue capability keeps a job from asking an autoscaler for nodes.

    If that capability is held for another gang, the reason is reworded to name that gang.
    """
    if not denial.holder or (hold := _hold_of(cache, denial.holder)) is None:
        return denial
    return messages.NO_NODES_BESIDE(queue=denial.facts["queue"], **_facts(hold, job.namespace, cache.clock()))


def _hold_of(cache: SchedulerCache, key: str) -> Hold | None:
    table = cache.withheld.table()
    return table.of_job.get(key) or table.of_capability.get(key)


def _size(hold: Hold) -> str:
    """Return a clause such as "; that job needs cpu 8" about the job for which resources are held.

    It names the most expensive resource in that job's minimum. Return "" if the job states no minimum resources.
    """
    minimum = (hold.job.min_resources if hold.job is not None else None) or {}
    return "".join([f"; that job needs {name} {human(name, minimum[name])}" for name in costliest_first(minimum)[:1]])


def _facts(hold: Hold, namespace: str, now: float) -> dict[str, object]:
    holder = "a pod" if hold.job is None else as_holder(hold.job, namespace)
    lead = " and is expected to start at" if hold.due == hold.until else ", until about"
    until = f"{lead} {time_text(hold.until, now)}" if now < hold.until < inf else ""
    if until and hold.due == hold.until and hold.job is not None and hold.job.reserved_by_guess:
        until += messages.A_GUESS
    return {"holder": holder, "purpose": hold.purpose, "until": until}
