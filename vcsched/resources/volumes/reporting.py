"""Texts about the PersistentVolumeClaims of a pending pod: where their volumes are, what they lack, and what helps."""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.kube.keys import HOSTNAME, NO_PROVISIONER
from vcsched.model.amounts import quantity_text, resources
from vcsched.model.rules.selectors import IN
from vcsched.resources.volumes.offers import WAITS
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.rules.volumes.objects import Claim
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.task import Task

SHOWN = 2
EPSILON = 0.1


def about_claims(cluster_state: ClusterState, task: Task) -> str:
    """Return a text that says how a pod's claims restrict its nodes, such as `claim data-0 is bound in zone a`.

    Return "" if they do not restrict the nodes.
    """
    return "; ".join([text for claim in task.volume_claims if (text := _about(cluster_state, claim))][:SHOWN])


def _about(cluster_state: ClusterState, claim: Claim) -> str:
    who = f"claim {claim.name}"
    if not claim.exists:
        return f"{who} does not exist; create it" if not claim.made_for else ""
    if claim.is_bound:
        volume = cluster_state.part(Storage).volumes.get(claim.volume_name)
        if volume is None:
            return f"{who} is bound to volume {claim.volume_name}, which is gone; restore it, or delete the claim"
        place = _place(volume.reach)
        return f"{who} is bound {place}" if place else ""
    if claim.selected_node:
        return f"a volume for {who} is being made where node {claim.selected_node} reaches it"
    return f"{who} {_lacks(cluster_state, claim)}" if claim.requirement is not None else ""


def _lacks(cluster_state: ClusterState, claim: Claim) -> str:
    """Return a phrase that says what an unbound claim waits for."""
    requirement = claim.requirement
    assert requirement is not None
    name = requirement.class_name
    made_by = cluster_state.part(Storage).offers.classes.get(name)
    if claim.volume_name:
        return f"waits for volume {claim.volume_name}"
    if not name:
        return "names no storage class, so only a volume without one will do"
    if made_by is None:
        return f"wants storage class {name}, which does not exist; create it"
    size = quantity_text.human(requirement.size, quantity_text.Unit.BYTES)
    if made_by.provisioner == NO_PROVISIONER:
        return f"wants a free volume of class {name} with {size} or more; create one"
    if made_by.volume_binding_mode != WAITS:
        return f"waits for {made_by.provisioner} to make its volume"
    return f"wants {size} of class {name}"


def _place(reach: Reach) -> str:
    """Return where a volume is, such as `in zone a` or `on node n`; "" if every node can reach it."""
    said = list(reach.zones)
    if reach.rule is not None and reach.rule.terms is not None:
        if len(reach.rule.terms) != 1:
            return "in several places"
        said += [(part.key, part.values) for part in reach.rule.terms[0].labels if part.operator == IN]
    for key, values in said:
        if key == HOSTNAME:
            return f"on node {', '.join(values)}"
    return "in " + " and ".join(f"{key.rpartition('/')[2]} {', '.join(values)}" for key, values in said) if said else ""


def about_their_nodes(cluster_state: ClusterState, task: Task) -> str:
    """Return a clause to append to the text of `about_claims`, or "".

    The clause is about the nodes that can reach all of the pod's bound volumes. It says either that there is no such
    node, or which resource these nodes lack.
    """
    storage, nodes = cluster_state.part(Storage), cluster_state.nodes
    reached = nodes.alive[: nodes.n].copy()
    bound = [storage.volumes.get(claim.volume_name) for claim in task.volume_claims if claim.is_bound]
    for volume in bound:
        if volume is not None:
            there = np.zeros_like(reached)
            there[storage.reaching.rows(volume.reach)] = True
            reached &= there
    if not any(bound):
        return ""
    if not reached.any():
        return ", and no node reaches that" if len(bound) == 1 else ", and no node reaches all of them"
    for column, amount in task.request.items:
        short = int((nodes.future[column, : nodes.n][reached] <= amount - EPSILON).sum())
        if short:
            name = cluster_state.space.names[column]
            asked = f"{name} {resources.human(name, amount)}"
            return f", where {short:,} of {int(reached.sum()):,} nodes have no room for {asked}"
    return ""
