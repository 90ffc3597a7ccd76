"""Which claims and disks a pod uses (spec 02 §10.2)."""

from typing import TYPE_CHECKING

from vcsched.model.rules.volumes.disks import disks_of
from vcsched.model.rules.volumes.drivers import attached_as

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod


def claims_of(pod: Pod) -> tuple[str, ...]:
    """Return the names of a pod's volume claims, without duplicates. A missing name appears as "", which matches no
    claim.
    """
    names = [
        volume.persistent_volume_claim.claim_name
        if volume.persistent_volume_claim is not None
        else f"{pod.metadata.name}-{volume.name}"
        for volume in pod.spec.volumes
        if volume.persistent_volume_claim is not None or volume.ephemeral is not None
    ]
    return tuple(dict.fromkeys(names)) if names else ()


def own_claims_of(pod: Pod) -> frozenset[str]:
    """Return the claim names of a pod's generic ephemeral volumes, which are created for the pod and deleted
    with it.
    """
    return frozenset(f"{pod.metadata.name}-{v.name}" for v in pod.spec.volumes if v.ephemeral is not None)


def attached_disks_of(pod: Pod) -> tuple[tuple[str, str], ...]:
    """Return (CSI driver, volume handle) for each inline disk of a pod that a driver attaches, without duplicates."""
    disks = [attached_as(volume) for volume in pod.spec.volumes]
    return tuple(dict.fromkeys([disk for disk in disks if disk[0]]))


def has_limited_volumes(pod: Pod) -> bool:
    """Return whether a pod has a claim or an inline disk, for which it may have to compete with other pods."""
    return bool(claims_of(pod) or attached_disks_of(pod) or disks_of(pod.spec))
