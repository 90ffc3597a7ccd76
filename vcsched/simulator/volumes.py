"""The storage of a World: classes, volumes and claims.

world.storage_class("fast")                         # makes a volume once it is known where the pod goes
world.claim("data", storage_class="fast", size="10Gi")
world.claim("old", zone="a")                        # bound to a volume that only zone a reaches
world.pod("reader", cpu=1, claims=["data", "old"])
world.gang("train", pods=4, cpu=1, claims={"scratch": {"storage_class": "fast"}})  # a claim for each pod
"""

from collections.abc import Mapping, Sequence
from typing import Unpack

from vcsched.kube import keys
from vcsched.simulator.fragments import Amount, ClaimOptions, Obj, claim_spec, quantity
from vcsched.simulator.objects import ClusterObjects

PROVISIONER = "volumes.simulator.vcsched.io"


class StorageObjects(ClusterObjects):
    """The part of the `World` builder that adds storage classes, volumes and claims."""

    def storage_class(
        self,
        name: str = "standard",
        *,
        binding: str = "WaitForFirstConsumer",
        provisioner: str = PROVISIONER,
        zones: Sequence[str] = (),
        parameters: Mapping[str, str] | None = None,
    ) -> Obj:
        """Add a StorageClass.

        `binding` is its `volumeBindingMode`. `zones`, if given, limits the zones in which its volumes are provisioned.
        """
        self._mint.tick()
        made = self._object("storage.k8s.io/v1", "StorageClass", name, None)
        made |= {"provisioner": provisioner, "volumeBindingMode": binding, "reclaimPolicy": "Delete"}
        if zones:
            made["allowedTopologies"] = [{"matchLabelExpressions": [{"key": keys.ZONE, "values": list(zones)}]}]
        if parameters:
            made["parameters"] = dict(parameters)
        return made

    def volume(
        self,
        name: str,
        *,
        size: Amount = "1Gi",
        storage_class: str = "standard",
        modes: Sequence[str] = ("ReadWriteOnce",),
        zone: str = "",
        node: str = "",
        labels: Mapping[str, str] | None = None,
    ) -> Obj:
        """Add an unbound PersistentVolume. All nodes can reach it, unless `zone` or `node` is given."""
        self._mint.tick()
        spec = volume_spec(name, quantity(size), storage_class, modes, _reach(zone, node))
        return self._volume(name, spec, labels)

    def claim(self, name: str, *, namespace: str | None = None, **options: Unpack[ClaimOptions]) -> Obj:
        """Add a PersistentVolumeClaim. It is bound if a `volume`, a `zone` or a `node` is given."""
        home = self._in(namespace)
        self._mint.tick()
        return self._claim(name, home, options)

    # ---------------------------------------------------------------- inside

    def _claim(self, name: str, home: str, options: ClaimOptions) -> Obj:
        spec = claim_spec(options)
        made = self._object("v1", "PersistentVolumeClaim", name, home, spec=spec, status={"phase": "Pending"})
        if reach := _reach(options.get("zone", ""), options.get("node", "")):
            own, size = f"pvc-{made['metadata']['uid']}", spec["resources"]["requests"]["storage"]
            join(made, self._volume(own, volume_spec(own, size, spec["storageClassName"], spec["accessModes"], reach)))
        elif volume := options.get("volume"):
            join(made, self.get("PersistentVolume", volume))
        return made

    def _volume(self, name: str, spec: Obj, labels: Mapping[str, str] | None = None) -> Obj:
        status = {"phase": "Available"}
        return self._object("v1", "PersistentVolume", name, None, labels=labels, spec=spec, status=status)


def _reach(zone: str, node: str) -> dict[str, str]:
    return {key: value for key, value in ((keys.ZONE, zone), (keys.HOSTNAME, node)) if value}


def volume_spec(name: str, size: str, storage_class: str, modes: Sequence[str], reach: Mapping[str, str]) -> Obj:
    """Return a new `spec` for a PersistentVolume whose node affinity requires all labels in `reach`."""
    spec: Obj = {
        "accessModes": list(modes),
        "capacity": {"storage": size},
        "csi": {"driver": PROVISIONER, "volumeHandle": name},
        "persistentVolumeReclaimPolicy": "Delete",
        "storageClassName": storage_class,
    }
    if reach:
        terms = [{"key": key, "operator": "In", "values": [value]} for key, value in reach.items()]
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": terms}]}}
    return spec


def join(claim: Obj, volume: Obj) -> None:
    """Bind a claim and a volume to each other in place, as the volume controller does."""
    mine, its = claim["metadata"], volume["metadata"]
    mine["annotations"] = {**mine.get("annotations", {}), keys.BIND_COMPLETED: "yes", keys.BOUND_BY_CONTROLLER: "yes"}
    claim["spec"] = {**claim["spec"], "volumeName": its["name"]}
    capacity, modes = volume["spec"]["capacity"], volume["spec"]["accessModes"]
    claim["status"] = {"phase": "Bound", "accessModes": modes, "capacity": capacity}
    owner = {"apiVersion": "v1", "kind": "PersistentVolumeClaim"}
    owner |= {"namespace": mine["namespace"], "name": mine["name"], "uid": mine["uid"]}
    volume["spec"] = {**volume["spec"], "claimRef": owner}
    volume["status"] = {"phase": "Bound"}
