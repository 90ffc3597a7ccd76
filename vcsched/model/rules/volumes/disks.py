"""Disks that a pod's spec names directly, without a claim. Some of them cannot be used by two pods on one node.

Kubernetes applies this restriction to a few old volume types, such as GCE PD and iSCSI (kube-scheduler's plugin
VolumeRestrictions, spec 06 §11 no. 28).
"""

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from vcsched.kube.objects import PodSpec


class DiskUse(NamedTuple):
    """One inline disk as a pod uses it.

    Two uses mean the same disk if they have the same `kind` and `name`. For Ceph they must also have a monitor in
    common.
    """

    kind: str
    name: str
    monitors: frozenset[str] = frozenset()  # of Ceph clusters; other kinds have none
    is_read_only: bool = False


def disks_of(spec: PodSpec) -> tuple[DiskUse, ...]:
    """Return the pod's inline disks of the kinds that restrict sharing between pods on a node."""
    found = []
    for volume in spec.volumes:
        if (disk := volume.aws_elastic_block_store) is not None:
            found.append(DiskUse("aws-ebs", disk.volume_id))  # exclusive even if read-only
        elif (disk := volume.gce_persistent_disk) is not None:
            found.append(DiskUse("gce-pd", disk.pd_name, is_read_only=disk.read_only))
        elif (disk := volume.iscsi) is not None:
            found.append(DiskUse("iscsi", disk.iqn, is_read_only=disk.read_only))
        elif (disk := volume.rbd) is not None:
            name = f"{disk.pool}/{disk.image}"
            found.append(DiskUse("rbd", name, frozenset(disk.monitors), disk.read_only))
    return tuple(found)


def clash(a: DiskUse, b: DiskUse) -> bool:
    """Return whether two pods with these disks exclude each other on a node."""
    same = a.kind == b.kind and a.name == b.name and (not a.monitors or not a.monitors.isdisjoint(b.monitors))
    return same and not (a.is_read_only and b.is_read_only)
