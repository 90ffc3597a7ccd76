"""The cells that the scheduler fails, by cause. Each is a strict expected failure: remove it with the fix."""

from __future__ import annotations

from itertools import product


def cells(*parts: str) -> list[str]:
    """Return cell names from a column, rows and variants. Spaces separate the alternatives of a part."""
    return ["/".join(combination) for combination in product(*(part.split() for part in parts))]


PREEMPT = "preempt gangpreempt"
RECLAIM = "reclaim gangreclaim"
SHARES = "proportion capacity"
COURSES = "plain restart replaced-at-once"
NOT_RESERVED = (
    "dra-selector dra-shared dra-first-available dra-all dra-capacity host-port "
    "rack+dra-selector rack+dra-all rack+host-port"
)

KNOWN_FAILURES: dict[str, list[str]] = {
    # -- eviction
    "the victim search finds no victims for pods that share a claim": [
        *cells("preempt", "dra-shared", PREEMPT, COURSES),
        *cells("preempt-for-one-claim", "dra-shared", PREEMPT),
        *cells("reclaim", "dra-shared", RECLAIM, SHARES),
        *cells("plan", "dra-shared"),
    ],
    # -- queues
    "a queue is not charged for devices that are requested by firstAvailable or All": [
        *cells("limit", "dra-first-available dra-all rack+dra-all", SHARES),
        *cells("fair-share", "dra-first-available dra-all rack+dra-all", "capacity"),
        *cells("reclaim", "dra-first-available dra-all rack+dra-all", RECLAIM, SHARES),
    ],
    "shared claims and consumable capacity count only against the limits of the plugin capacity": [
        *cells("limit", "dra-shared dra-capacity", "proportion"),
        *cells("fair-share", "dra-shared dra-capacity", "capacity"),
        *cells("reclaim", "dra-capacity", RECLAIM, SHARES),
    ],
    "limits and shares ignore the vGPU memory of a request for a whole card or a percentage": [
        *cells("limit", "vgpu-whole-card vgpu-percent", SHARES),
        *cells("fair-share", "vgpu-whole-card vgpu-percent", "capacity"),
        *cells("reclaim", "vgpu-whole-card", RECLAIM, SHARES),
        *cells("reclaim", "vgpu-percent", RECLAIM, "capacity"),
    ],
    "a device class and the extended resource that it backs are charged as two resources": [
        *cells("limit-under-other-name", "dra-template dra-extended"),
    ],
    "a PodGroup without pods is not admitted to a full cluster, although its queue could reclaim": [
        *cells("admission", "gpu dra-extended vgpu vgpu-percent pinned local-volume node-group", "reclaim"),
        *cells("admission", "rack hypernode sub-group rack+vgpu rack+pinned hypernode+vgpu", "reclaim"),
    ],
    # -- reservations, and holds for lost pods
    "a reservation holds sums of resources, so small jobs take the devices and ports that the gang needs": [
        *cells("reservation reservation-over-restart", NOT_RESERVED),
    ],
    "a reservation of vGPUs does not keep its free shares over a restart": [
        *cells("reservation-over-restart", "vgpu vgpu-whole-card vgpu-percent rack+vgpu hypernode+vgpu"),
    ],
    "beside jobs that end by deletion, a reservation moves before its nodes are drained": [
        *cells("reservation-beside-deletions", "gpu"),
    ],
    "the devices of a shared claim are not held for the replacements of lost pods": [
        *cells("repair", "dra-shared", "plain restart"),
    ],
    "after a restart, nothing is held for a lost pod that has a named claim or a volume of its own": [
        *cells("repair", "dra-named local-volume", "restart"),
    ],
    "a gang whose rack has lost a node reserves the node of its own pod, and is told a start time": [
        *cells("rack-too-small", "rack"),
    ],
    # -- plan, when and replay
    "the simulation of when does not free the devices of claims from templates": [
        *cells("when", "dra-template dra-selector dra-first-available dra-all dra-capacity"),
        *cells("when", "rack+dra-template rack+dra-selector rack+dra-all sub-group+dra-template"),
    ],
    "the simulations of plan and when do not free pinned CPUs": [
        *cells("plan when", "pinned rack+pinned"),
    ],
    "a replay loses the devices of the pods that ran when the recording began": [
        *cells("replay", "dra-selector dra-shared dra-first-available dra-all dra-capacity", "full"),
        *cells("replay", "rack+dra-selector rack+dra-all", "full"),
    ],
    "a recording has no NUMA reports": [
        *cells("replay", "pinned rack+pinned", "empty full"),
    ],
}
