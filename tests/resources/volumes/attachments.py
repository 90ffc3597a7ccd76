"""Attachments of volumes, and a node's limit on them."""

from typing import Any

from vcsched.simulator.volumes import PROVISIONER

Obj = dict[str, Any]


def limit(node: str, count: int, *, driver: str = PROVISIONER) -> Obj:
    drivers = [{"name": driver, "allocatable": {"count": count}}]
    return {"kind": "CSINode", "metadata": {"name": node}, "spec": {"drivers": drivers}}


def attachment(node: str, volume: str, *, driver: str = PROVISIONER) -> Obj:
    spec = {"attacher": driver, "nodeName": node, "source": {"persistentVolumeName": volume}}
    return {"kind": "VolumeAttachment", "metadata": {"name": f"{node}-{volume}"}, "spec": spec}
