"""Recounts how many pods fit each topology domain, for a gang that fitted no domain at its last attempt."""

from dataclasses import replace
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.waiting import codes, messages
from vcsched.reporting.supply import Slots

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.waiting.notes import DomainNeed, Why
    from vcsched.reporting.supply import JobDemand, Supply


def in_best_domain(state: ClusterState, need: DomainNeed | None, slots: Slots) -> tuple[str, Slots]:
    """Find the topology domain that can take the most pods, among the domains that `need` allows.

    `slots` says how many pods fit each node. Return the domain's label, and `slots` restricted to the domain's nodes.
    If `need` is None, return "" and `slots` unchanged.
    """
    if need is None:
        return "", slots
    tree, inside = state.domains.tree(need.tree), np.zeros(len(slots.by_row))
    allowed = np.flatnonzero(tree.within(need.tier, is_exact=need.is_exact) & (tree.sizes > 0))
    if not len(allowed):
        return "", Slots(inside, 0.0)
    best = tree.best_of(allowed, tree.sums(slots.by_row))
    inside[best.rows] = slots.by_row[best.rows]
    return best.label, Slots(inside, float(inside.sum()))


def is_confined(why: Why | None) -> bool:
    """Return whether `why` is a topology refusal for a gang that can use only one particular domain.

    For example, the gang's running pods may tie it to that domain.
    """
    if why is None or why.stage != codes.TOPOLOGY:
        return False
    return why.message not in (messages.NO_DOMAIN, messages.DOMAINS_REFUSE)


def recounted(supply: Supply, demand: JobDemand, why: Why, *, lacks_nodes: bool) -> Why:
    """Return the topology reason `why` of a gang, updated with how many of its pods fit the best domain now.

    If the whole cluster is short of nodes (`lacks_nodes`), the reason gets the code `no room`, which makes autoscalers
    add nodes. Otherwise it keeps the code `topology`, which does not, because an autoscaler cannot choose the domain of
    a new node.
    """
    if why.domain is not None and len(demand.kinds) == 1:
        kind = demand.kinds[0]
        label, slots = in_best_domain(supply.state, why.domain, supply.slots(kind))
        if not slots.total:  # all domains are equal, so name one with nodes that the pods can use
            usable = kind.nodes.slots(supply.allocatable(), kind.task.request)
            label = in_best_domain(supply.state, why.domain, Slots(usable, float(usable.sum())))[0]
        if label and slots.total < kind.count:
            why = messages.NO_DOMAIN(**why.facts | {"domain": label, "fitting": int(slots.total), "uncounted": ""})
    return replace(why, stage=codes.NO_ROOM) if lacks_nodes and not is_confined(why) else why
