"""Storage: who uses which claim, which volumes are free, and what was chosen, from the objects and tasks."""

from typing import TYPE_CHECKING

from tests.support.verify.differences import same
from vcsched.model.rules.volumes.requirements import suits
from vcsched.model.rules.volumes.uses import claims_of
from vcsched.model.status import BINDING
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.resources.volumes.pools import Pool


def verify_storage(cluster_state: ClusterState, *, inside_session: bool) -> None:
    """Claims know their pods, pools have the free volumes, and outside a session only binds hold a choice."""
    storage = cluster_state.part(Storage)
    users: dict[str, set[str]] = {}
    for task in cluster_state.tasks.values():
        keys = tuple(f"{task.namespace}/{name}" for name in claims_of(task.pod))
        same(f"task {task.key}", "claims", tuple(claim.key for claim in task.volume_claims), keys)
        for key in keys:
            users.setdefault(key, set()).add(task.uid)
    chosen = set()
    for key, claim in storage.claims.items():
        who = f"claim {key}"
        same(who, "users", {task.uid for task in claim.users}, users.pop(key, set()))
        same(who, "kept though it neither exists nor is used", claim.exists or bool(claim.users), True)
        if claim.choice is not None:
            same(who, "a choice that nobody holds", bool(claim.choice.holders), True)
            if claim.choice.volume is not None:
                chosen.add(claim.choice.volume.name)
            for uid in claim.choice.holders if not inside_session else ():
                holder = cluster_state.tasks.get(uid)
                is_held = holder is not None and (
                    holder.status == BINDING or (holder.is_placeholder and holder.assumed)
                )
                same(who, "chosen outside a session for", is_held, True)
    same("claims", "used and not known", users, {})
    _verify_used(cluster_state)
    free: dict[str, set[str]] = {name: set() for name in storage.pools}
    for name, volume in storage.volumes.items():
        same(f"volume {name}", "chosen", volume.is_chosen, name in chosen)
        if volume.is_free and not volume.claim and not volume.is_chosen:
            free[volume.traits.class_name].add(name)
    for name, pool in storage.pools.items():
        same(f"volumes of class {name}", "free", pool.free(), free[name])
        _verify_counts(cluster_state, pool)


def _verify_used(cluster_state: ClusterState) -> None:
    attachments = cluster_state.part(Storage).attachments
    for node in cluster_state.nodes_by_name.values():
        seen = [task for task in node.tasks.values() if not task.hidden]
        there = {claim.handle for task in seen for claim in task.volume_claims if claim.handle is not None}
        known = {handle for handle in attachments.volumes_on(node.name) if attachments.is_used(node, handle)}
        same(f"node {node.name}", "volumes of its pods", known, there.union(*[task.disks for task in seen]))


def _verify_counts(cluster_state: ClusterState, pool: Pool) -> None:
    nodes = [node for node in cluster_state.node_at if node is not None]
    for requirement in pool.asked:
        counts = pool.counts(requirement)
        for node in nodes:
            found = sum(
                len(shelf.volumes)
                for shelf in pool.shelves
                if suits(requirement, shelf.traits) and shelf.reach.includes(node.labels)
            )
            same(f"node {node.name}", f"volumes for {requirement}", int(counts[node.row]), found)
