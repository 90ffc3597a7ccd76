"""Devices: the usage of pools and the users of claims, recomputed from claims and tasks."""

from typing import TYPE_CHECKING

from tests.support.verify.differences import same
from vcsched.model.rules.devices.pools import Usage
from vcsched.resources.devices.devices import Devices

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.rules.devices.pools import Pool


def verify_devices(cluster_state: ClusterState, *, inside_session: bool) -> None:
    """Check everything that `resources.devices` keeps up to date."""
    devices = cluster_state.part(Devices)
    claims = dict.fromkeys(devices.claims.values())
    for task in cluster_state.tasks.values():
        own = task.devices
        same(f"task {task.key}", "resource claims", own and own.basis, devices.basis(task))
        for claim in own.claims if own is not None else ():
            same(f"claim {claim.key}", f"user {task.key}", claim.users.get(task.uid), task)
            claims[claim] = None
    usages: dict[Pool, Usage] = {pool: Usage() for pool in devices.inventory.pools.values()}
    for claim in claims:
        who, users = f"claim {claim.key}", claim.users.values()
        placed = [user.hidden for user in users if user.node is not None]
        same(who, "users on nodes", (claim.visible, claim.hidden), (placed.count(False), placed.count(True)))
        if not inside_session:
            same(who, "pipelined pods that wait for it", claim.awaited, 0)
            same(who, "held devices", claim.held, claim.devices)
            same(
                who,
                "has a choice that nobody holds",
                bool(claim.choice and not claim.holders) > claim.is_writing,
                False,
            )
        for pool, name, share in claim.held:
            usages[pool].add(name, share, 1)
    for pool, usage in usages.items():
        for field in Usage.__slots__:
            same(f"pool {pool}", field, getattr(pool.usage, field), getattr(usage, field))
