"""Drivers: who makes and attaches a volume. CSI drivers do the work of what Kubernetes once did itself, and volumes and
classes may still name the old way."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.kube.objects import Volume, VolumeSpec

_OWN = "kubernetes.io/"  # begins the names of what Kubernetes had itself
_STANDS_IN = {
    "aws-ebs": "ebs.csi.aws.com",
    "azure-disk": "disk.csi.azure.com",
    "cinder": "cinder.csi.openstack.org",
    "gce-pd": "pd.csi.storage.gke.io",
    "portworx-volume": "pxd.portworx.com",
}


def driver_of(provisioner: str) -> str:
    """The driver that a provisioner stands for."""
    if provisioner.startswith(_OWN):
        return _STANDS_IN.get(provisioner.removeprefix(_OWN), provisioner)
    return provisioner


def attached_as(spec: VolumeSpec | Volume) -> tuple[str, str]:
    """The driver that attaches a volume, or a disk that a pod names itself, and its name there; "" for one that no
    driver attaches."""
    if (disk := spec.aws_elastic_block_store) is not None:
        return _STANDS_IN["aws-ebs"], disk.volume_id.rpartition("/")[2]  # it may be aws://zone/vol-1
    if (disk := spec.gce_persistent_disk) is not None:
        return _STANDS_IN["gce-pd"], disk.pd_name
    if (disk := spec.azure_disk) is not None:
        return _STANDS_IN["azure-disk"], disk.disk_uri
    if (disk := spec.cinder) is not None:
        return _STANDS_IN["cinder"], disk.volume_id
    if (disk := spec.portworx_volume) is not None:
        return _STANDS_IN["portworx-volume"], disk.volume_id
    return "", ""
