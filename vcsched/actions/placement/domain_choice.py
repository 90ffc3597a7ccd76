"""The order in which topology domains are tried for a gang, sub-group or segment (docs/scheduling/placement.md,
spec 07 §5.3).
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING

import numpy as np

from vcsched.actions.placement.domain_packing import fill_order
from vcsched.model.subjob import SubJob
from vcsched.policies.node_health.tracker import NodeHealth

if TYPE_CHECKING:
    from vcsched.actions.placement.demand import Demand
    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.topology.tree import Domain
    from vcsched.topology.layout import Constraint, GangPart


def open_domains(part: GangPart, inside: Domain | None) -> tuple[BoolArray, BoolArray]:
    """Return two masks over all domains: those that `part` may use, and the widest of them, whose parents it may not
    use.

    `part` is the whole gang, a sub-group or a segment. It may use a domain that lies within `inside` and satisfies its
    constraint. If some of its pods are already placed, the domain must also lie within the widest allowed domain around
    these pods.
    """
    constraint = part.constraint
    assert constraint is not None
    tree, home = constraint.tree, part.home()
    bound: Domain | None = inside or tree.root
    if home is not None and bound is not None:
        widest = constraint.widest(home)
        bound = (
            None if widest is None else widest if bound.contains(widest) else bound if widest.contains(bound) else None
        )
    allowed = np.zeros(len(tree.domains), dtype=np.bool_)
    if bound is not None:
        allowed[bound.index : bound.end] = constraint.allowed[bound.index : bound.end]
    is_widest = allowed & ~allowed[tree.parent_of]
    is_widest[0] = allowed[0]
    return allowed, is_widest


def candidates(
    ssn: Session, job: Job, part: GangPart, demand: Demand, wanted: int, inside: Domain, home: Domain | None
) -> Iterator[Domain]:
    """Yield the domains within `inside` that may have room for `wanted` pending pods of `part`, the best domain first.

    `part` is the whole gang, a sub-group or a segment. If some of its pods are already placed, `home` is their domain.
    Then `home` and the wider domains around it are yielded, as far as the constraint allows. Otherwise the order is:

    - The domains that have room for all pending pods, the narrowest tier first.
    - The domains that have room for only `wanted` or more. The largest comes first, so that the job can grow.
    - `inside` itself, if it is too small and the constraint is only a preference. Placement will fail there, but
      records why the nodes refuse the pods.
    """
    constraint = part.constraint
    assert constraint is not None
    tree, fitting = constraint.tree, demand.fitting()
    if home is not None:
        for domain in _around(constraint, home, inside):
            if fitting[domain.index] >= wanted or domain is tree.root:
                yield domain
        return
    span = slice(inside.index, inside.end)
    found = (constraint.allowed[span] & (fitting[span] >= wanted)).nonzero()[0] + inside.index
    found = found[tree.tier_of[found] >= min(constraint.first, inside.tier)]
    whole = found if wanted >= demand.count else found[fitting[found] >= demand.count]
    for tier in tree.tiers:
        equal = whole[tree.tier_of[whole] == tier]
        if len(equal):
            for index in _ranked(ssn, job, part, demand, equal, len(part.tasks)).tolist():
                yield tree.domains[index]
    if wanted < demand.count:
        some = found[fitting[found] < demand.count]
        for fewer, tier in sorted(set(zip((-fitting[some]).tolist(), tree.tier_of[some].tolist(), strict=True))):
            equal = some[(fitting[some] == -fewer) & (tree.tier_of[some] == tier)]
            for index in _ranked(ssn, job, part, demand, equal, int(-fewer)).tolist():
                yield tree.domains[index]
    if not constraint.is_hard and fitting[inside.index] < wanted:
        yield inside


def _around(constraint: Constraint, home: Domain, inside: Domain) -> list[Domain]:
    """Return the allowed domains that contain `home` and lie within `inside`, the narrowest first."""
    widest = constraint.widest(home)
    if widest is None:
        return []
    around = [domain for domain in home.upwards() if widest.contains(domain) and inside.contains(domain)]
    return around or ([inside] if widest.contains(inside) else [])


def _ranked(ssn: Session, job: Job, part: GangPart, demand: Demand, indexes: IntArray, count: int) -> IntArray:
    """Sort the domains in `indexes`, which are of one tier, from best to worst for `count` pods of `part`.

    The criteria, in order, are:

    - The fewest pods would get a bad node.
    - For a `networkTopology`: the plugins give the best score.
    - For an annotation whose preferred level is narrower than this tier: the pods spread over the fewest narrow
      domains.
    - The domain has room for the fewest pods, so that large domains stay free.
    """
    constraint = part.constraint
    assert constraint is not None
    if len(indexes) == 1:
        return indexes
    tree, slots = constraint.tree, demand.main.by_domain
    keys = [slots[tree.parent_of[indexes]], slots[indexes]]
    domains = [tree.domains[index] for index in indexes.tolist()]
    if not constraint.by_label and ssn.hyper_node_order:
        pods = SubJob(job, job.key, "", job.min_available, 0, job.topology)
        pods.tasks = {task.uid: task for task in part.tasks[:count]}
        scores = ssn.hyper_node_scores(pods, [domain.name for domain in domains])
        keys.append(-np.array([scores[domain.name] for domain in domains]))
    elif constraint.by_label and domains[0].tier > constraint.first:
        keys.append(np.array([float(len(fill_order(each, slots, demand.main.count, None))) for each in domains]))
    if ssn.cluster_state.health.is_active:
        good = demand.main.by_row.copy()
        good[ssn.part(NodeHealth).avoided_rows(demand.main.ask.shape.exposure)] = 0.0
        keys.append(-np.minimum(tree.sums(good)[indexes], min(count, demand.main.count)))
    ranked: IntArray = indexes[np.lexsort(keys)]
    return ranked
