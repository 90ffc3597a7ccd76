"""Explains why the domain search could not place a job, and says when to retry the job."""

from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from vcsched.kube.keys import PODS
from vcsched.model.amounts.resources import human, rank
from vcsched.model.status import RELEASING
from vcsched.model.waiting import messages
from vcsched.model.waiting.blocked import RetryCondition, RetryHint
from vcsched.model.waiting.fit_errors import FitRecord
from vcsched.model.waiting.notes import DomainNeed, Why
from vcsched.search.slots import slots_in
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.actions.placement.demand import EqualPods
    from vcsched.actions.placement.domain_search import Miss
    from vcsched.actions.placement.reasons import Reasons
    from vcsched.framework.session import Session
    from vcsched.model.task import Request, Task
    from vcsched.model.topology.tree import Domain
    from vcsched.topology.layout import GangPart


def explain_miss(ssn: Session, reasons: Reasons, gang: GangPart, tasks: list[Task], miss: Miss | None) -> None:
    """Add to `reasons` why a gang's pending `tasks` found no topology domain, and when to retry the job.

    `miss` describes the gang, sub-group or segment that failed. If it is None, or if the queue has refused the job,
    `reasons` keeps what it says about the last domain that was tried.
    """
    # Pods that were tried on all nodes, or that only their queue refused, have left the conditions that count.
    if gang.parts or not (miss is None or (reasons.is_of_queue and not reasons.fits)):
        reasons.conditions.append(_retry_condition(ssn, miss))
    if miss is None or reasons.is_of_queue:
        return
    reasons.clear()
    for pods in miss.demand.shapes:
        if (record := _fits_nowhere(ssn, pods)) is not None:
            reasons.fits = {task: record for task in tasks if ssn.search.shapes.of(task) is pods.ask.shape}
            reasons.conditions.append(None)
            return
    reasons.topology = _reason(ssn, miss)


def _fits_nowhere(ssn: Session, pods: EqualPods) -> FitRecord | None:
    """Return why the nodes refuse these pods, if no node would take them even when empty; otherwise None.

    In that case the topology is not the obstacle, and the nodes' reasons tell the user more than a message about
    domains.
    """
    if (refused := ssn.pre_predicate(pods.ask.task)) is not None:
        return ssn.refusals.before_nodes(refused)
    if pods.by_domain[0]:
        return None
    table, closed = ssn.node_table, ssn.search.state(pods.ask).node.refused
    return (
        None
        if slots_in(table.alloc[:, : table.n], pods.ask.request.items)[~closed].any()
        else ssn.search.failure(pods.ask, room=True)
    )


def _reason(ssn: Session, miss: Miss) -> Why:
    """Return the message that says why the gang, sub-group or segment in `miss` found no topology domain."""
    constraint, demand, title = miss.part.constraint, miss.demand, miss.part.title
    assert constraint is not None
    tree, kept_by = constraint.tree, next((pods.kept_by for pods in demand.shapes if pods.kept_by), "")
    facts = {"part": f"{title} " if title else "", "level": constraint.level}
    facts["uncounted"] = f"; not counted: {kept_by}" if kept_by else ""
    facts["flaw"] = f"; {tree.flaws[0]}" if tree.flaws else ""
    span = slice(miss.inside.index, miss.inside.end)
    allowed = (constraint.allowed & (tree.sizes > 0))[span].nonzero()[0] + miss.inside.index
    best = constraint.widest(miss.home) if miss.home is not None else None
    if miss.home is not None and best is None:
        return messages.SPLIT_DOMAINS(**facts)
    if best is None and not len(allowed):
        if not constraint.label:
            return messages.EMPTY_DOMAINS(**facts)
        return messages.NO_DOMAIN_LABEL(**facts | {"part": title and f"{title} cannot start: "}, label=constraint.label)
    if miss.tried is not None:
        facts["nodes"] = f": {miss.fit.summary[1]}" if miss.fit is not None and miss.fit.counts else ""
        if best is not None:
            return messages.OWN_DOMAIN_REFUSES(**facts, domain=constraint.name_of(best))
        return messages.DOMAINS_REFUSE(**facts, domain=miss.tried.label)
    fitting = demand.fitting()
    best = best or tree.best_of(allowed, fitting)
    pods = max(demand.shapes, key=partial(_shortfall, best))
    count, has = min(pods.count, miss.wanted), int(pods.by_domain[best.index])
    if has >= count:
        needs, has = f"{miss.wanted:,} pods", int(fitting[best.index])
        verb = "fits"
    else:
        needs, verb = _needs(ssn, pods.ask.request, count, best)
    if miss.home is not None:
        message = messages.OWN_DOMAIN_FULL if _could_hold(ssn, miss, pods, best) else messages.OWN_DOMAIN_TOO_SMALL
        return message(**facts, needs=needs, domain=constraint.name_of(best), verb=verb, fitting=has)
    why = messages.NO_DOMAIN(**facts, needs=needs, domain=best.label, verb=verb, fitting=has)
    why.domain = None if title else DomainNeed(constraint.key, constraint.limit, bool(constraint.label))
    return why


def _could_hold(ssn: Session, miss: Miss, pods: EqualPods, domain: Domain) -> bool:
    """Return whether a domain could hold these pending pods if all unrelated pods left the domain.

    Only the placed pods of the same gang, sub-group or segment (`miss.part`) are assumed to stay.
    """
    left = ssn.node_table.alloc[:, : ssn.node_table.n].copy()
    for task in miss.part.tasks:
        for column, amount in task.request.items if task.node is not None and task.status != RELEASING else ():
            assert task.node is not None
            left[column, task.node.row] -= amount
    slots = slots_in(left, pods.ask.request.items) * ~ssn.search.state(pods.ask).node.refused
    return bool(slots[domain.rows].sum() >= min(pods.count, miss.wanted))


def _shortfall(domain: Domain, pods: EqualPods) -> float:
    return pods.count - float(pods.by_domain[domain.index])


def _needs(ssn: Session, request: Request, count: int, domain: Domain) -> tuple[str, str]:
    """Describe what `count` equal pods need, for a message. Only the resource that is scarcest in `domain` is named.

    Return two strings:

    - the description, such as "2 nodes with 8 free cpu";
    - the verb with which the message says what the domain offers: "has" or "fits".
    """
    table, names = ssn.node_table, ssn.space.names
    scarcity = {
        names[column]: -float(((np.maximum(table.future[column, domain.rows], 0.0) + EPSILON) // amount).sum())
        for column, amount in request.items
        if amount > 0
    }
    name = max(scarcity, key=lambda each: (scarcity[each], each != PODS, rank(each)))
    amount = f"{human(name, request.get(name))} free {name}"
    if slots_in(table.alloc[:, : table.n], request.items)[domain.rows].max(initial=0.0) <= 1:
        return f"{count:,} node{'s' if count > 1 else ''} with {amount}", "has"
    return (f"{amount} for each of {count:,} pods" if count > 1 else f"{amount} on a node"), "fits"


def _retry_condition(ssn: Session, miss: Miss | None) -> RetryCondition:
    """Return the condition under which to retry a job that found no topology domain.

    If the gang as a whole failed because no domain has room for its pods of one shape, retry when a domain has that
    room. Otherwise retry when any resources are freed.
    """
    if miss is None or miss.part.title:
        return ssn.blocked_jobs.anything_freed()
    constraint, demand = miss.part.constraint, miss.demand
    assert constraint is not None
    widest = constraint.widest(miss.home) if miss.home is not None else None
    if miss.home is not None and widest is None:
        return ssn.blocked_jobs.other_nodes()
    for pods in demand.shapes:
        if widest is None:
            measure = partial(pods.bound.most, constraint.limit, bool(constraint.label))
            hint = RetryHint(measure, 1.0, (pods.bound, constraint.signature))
        else:
            hint = RetryHint(partial(pods.bound.of, widest.name), 1.0, (pods.bound, widest.name))
        needed = miss.wanted - (demand.count - pods.count)
        if hint.measure() < needed:
            return ssn.blocked_jobs.shared(hint, needed)
    is_kept = any(pods.kept_by for pods in demand.shapes)
    return ssn.blocked_jobs.anything() if is_kept else ssn.blocked_jobs.anything_freed()
