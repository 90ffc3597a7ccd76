"""Plans a reservation for a gang that has hard topology constraints.

The gang, and each sub-group or segment with such a constraint, gets its nodes within one domain.
"""

from collections.abc import Collection
from math import inf
from typing import TYPE_CHECKING

import numpy as np

from vcsched.actions.placement.domain_choice import open_domains
from vcsched.plugins.reservation.plan import DOMAINS, Plan, earliest_start, make_plan
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.outlook import Outlook
    from vcsched.topology.layout import GangPart


def plan_in_domains(
    ssn: Session,
    part: GangPart,
    tasks: list[Task],
    taken: Collection[str],
    outlook: Outlook,
    among: list[int] | None,
    not_before: float,
) -> Plan | None:
    """Return the earliest reservation plan for the `tasks` of `part`, within its topology constraint, or None.

    `part` is a whole gang, a sub-group or a segment. The other arguments are those of `make_plan`.

    Domains are examined in batches of `DOMAINS`, those with the most free resources first. Within a batch, the start in
    each domain is estimated from resource amounts alone. A full dry run is made only for a domain that could beat the
    best plan so far. The next batch is examined only if no domain of this batch has a plan.
    """
    constraint = part.constraint
    if constraint is None or not constraint.is_hard:
        return _plan_parts(ssn, part, tasks, taken, outlook, among, not_before)
    domains = _domains(ssn, part, tasks, taken, among)
    best: Plan | None = None
    while domains and best is None:
        compared, domains = domains[:DOMAINS], domains[DOMAINS:]
        starts = [(earliest_start(ssn, tasks, rows, outlook), rows) for rows in compared]
        for start, rows in sorted(starts, key=lambda each: (max(each[0], not_before), -each[0])):
            if max(start, not_before) >= (inf if best is None else best.at):
                break
            plan = _plan_parts(ssn, part, tasks, taken, outlook, rows, not_before)
            if plan is not None and (best is None or plan.at < best.at):
                best = plan
    return best


def _plan_parts(
    ssn: Session,
    part: GangPart,
    tasks: list[Task],
    taken: Collection[str],
    outlook: Outlook,
    rows: list[int] | None,
    not_before: float,
) -> Plan | None:
    """Return a reservation plan for the `tasks` of `part` on the nodes in `rows`, or None.

    If sub-groups or segments inside `part` have hard topology constraints, they are planned one after another, on
    different nodes. Otherwise all tasks are planned together.
    """
    if not any(
        each.constraint is not None and each.constraint.is_hard for inner in part.parts for each in inner.walk()
    ):
        return make_plan(ssn, tasks, taken, outlook, rows, not_before)
    whole, wanted = Plan(0.0, {}), set(tasks)
    for inner in part.parts:
        own = [task for task in inner.tasks if task in wanted]
        if not own:
            continue
        plan = plan_in_domains(ssn, inner, own, {*taken, *whole.parts}, outlook, rows, not_before)
        if plan is None:
            return None
        whole = Plan(max(whole.at, plan.at), whole.parts | plan.parts)
    return whole


def _domains(
    ssn: Session, part: GangPart, tasks: list[Task], taken: Collection[str], among: list[int] | None
) -> list[list[int]]:
    """Return the domains in which to try to reserve for `tasks`, each as a list of usable node rows.

    These are the widest domains that the constraint of `part` allows, and that could hold the tasks if their nodes were
    empty. The domains with the most free resources come first. Nodes in `taken` or outside `among` do not count.
    """
    constraint, table = part.constraint, ssn.node_table
    assert constraint is not None
    tree = constraint.tree
    usable = np.ones(table.n) if among is None else np.isin(np.arange(table.n), among).astype(np.float64)
    usable[[ssn.nodes[name].row for name in taken if name in ssn.nodes]] = 0.0
    shapes = {ask.shape: ask for ask in map(ssn.search.ask, tasks)}
    usable[np.all([ssn.search.state_at(ask, ()).node.refused for ask in shapes.values()], axis=0)] = 0.0
    possible, free = open_domains(part, None)[1], np.zeros(len(tree.domains))
    for request in {task.request: None for task in tasks}:
        count = sum([task.request is request for task in tasks])
        possible &= tree.sums(slots_in(table.alloc[:, : table.n], request.items) * usable) >= count
        free += np.minimum(tree.sums(slots_in(table.future[:, : table.n], request.items) * usable), count)
    domains = [tree.domains[index] for index in np.argsort(-free, kind="stable").tolist() if possible[index]]
    return [domain.rows[usable[domain.rows] > 0].tolist() for domain in domains]
