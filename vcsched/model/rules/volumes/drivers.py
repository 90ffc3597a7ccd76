"""Maps provisioners and volumes to their CSI drivers. Volumes and storage classes may still name the in-tree plugins
that CSI drivers have replaced.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.kube.objects import Volume, VolumeSpec

_OWN = "kubernetes.io/"  # the prefix of in-tree volume plugins
_STANDS_IN = {
    "aws-ebs": "ebs.csi.aws.com",
    "azure-disk": "disk.csi.azure.com",
    "cinder": "cinder.csi.openstack.org",
    "gce-pd": "pd.csi.storage.gke.io",
    "portworx-volume": "pxd.portworx.com",
}


def driver_of(provisioner: str) -> str:
    """Return the CSI driver for a provisioner name, translating the names of in-tree plugins."""
    if provisioner.startswith(_OWN):
        return _STANDS_IN.get(provisioner.removeprefix(_OWN), provisioner)
    return provisioner


def attached_as(spec: VolumeSpec | Volume) -> tuple[str, str]:
    """Return the CSI driver and volume handle for an in-tree disk source of a PersistentVolume or a pod's volume; ("",
    "") for any other source.
    """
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
