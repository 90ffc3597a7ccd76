"""Simulates the volume controllers and all provisioners, which give claims their volumes.

A claim gets its volume by the first rule that applies:

- If a volume names the claim, the claim binds to that volume.
- If the claim's class binds immediately, the claim gets the smallest free volume that fits, or a new volume.
- If the class waits for a pod, a volume is created once the scheduler has selected a node on the claim. The volume is
  in that node's zone.

The class parameter `seconds` delays the provisioning. The parameter `refuses` makes the provisioning fail with that
text. The claim then loses its selected node and gets an event, so that the pod is placed again.
"""

import asyncio
import contextlib
import time

from vcsched.kube import keys
from vcsched.simulator.fragments import number
from vcsched.simulator.storage.errors import ApiError
from vcsched.simulator.storage.registry import NODES, PODS, Registry, key_of
from vcsched.simulator.storage.resources import BY_PLURAL
from vcsched.simulator.storage.selectors import matches
from vcsched.simulator.storage.store import Change, Obj, Table
from vcsched.simulator.volumes import join, volume_spec
from vcsched.simulator.workers.claims import CLAIMS, make_ephemeral
from vcsched.simulator.workers.events import warn

_TICK_S = 0.05
# The namespace goes away, or a field is missing or nonsense, which the real API server would have refused: that claim
# stays as it is.
_UNREADABLE = (ApiError, ArithmeticError, AttributeError, LookupError, TypeError, ValueError)
_VOLUMES = BY_PLURAL["", "v1", "persistentvolumes"]
_CLASSES = BY_PLURAL["storage.k8s.io", "v1", "storageclasses"]


class Volumes:
    """Simulates the volume controllers: it binds claims, creates and deletes volumes, and creates ephemeral claims."""

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        store = registry.store
        self._claims, self._volumes = store.table(CLAIMS.table), store.table(_VOLUMES.table)
        self._classes, self._nodes, self._pods = (store.table(each.table) for each in (_CLASSES, NODES, PODS))
        self._free: dict[str, None] = {}  # volumes that name no claim
        self._volume_of: dict[str, str] = {}  # claim -> the volume that names it
        self._dirty: dict[str, None] = {}  # claims to look at
        self._waiting: dict[str, None] = {}  # claims for which a new volume or class may be what they lack
        self._due: dict[str, float] = {}  # uid of a claim -> when its volume will have been made
        self._describing: dict[str, None] = {}  # pods that describe claims
        store.listeners.append(self._saw)

    async def run(self) -> None:
        """Reconcile the changed pods and claims in a loop, until cancelled."""
        while True:
            pods, self._describing = self._describing, {}
            for key in pods.keys() & self._pods.objects.keys():
                with contextlib.suppress(*_UNREADABLE):
                    make_ephemeral(self._registry, self._pods.objects[key].obj)
            claims, self._dirty = self._dirty, {}
            for key in claims:
                with contextlib.suppress(*_UNREADABLE):
                    self._look(key)
            await asyncio.sleep(_TICK_S)

    def _saw(self, table: Table, change: Change) -> None:
        key, obj, gone = change.version.key, change.version.obj, change.type == "DELETED"
        if table is self._claims:
            self._dirty[key] = None
        elif table is self._volumes:
            self._free.pop(key, None)
            if owner := obj["spec"].get("claimRef"):
                claim = key_of(owner.get("namespace", ""), owner.get("name", ""))
                self._dirty[claim] = None
                if gone:
                    self._volume_of.pop(claim, None)
                else:
                    self._volume_of[claim] = key
            elif not gone:
                self._free[key] = None
                self._look_again()
        elif table is self._classes:
            self._look_again()
        elif table is self._pods and any("ephemeral" in volume for volume in obj["spec"].get("volumes") or ()):
            self._describing[key] = None

    def _look_again(self) -> None:
        self._dirty |= self._waiting
        self._waiting.clear()

    # ---------------------------------------------------------------- claims

    def _look(self, key: str) -> None:
        """Reconcile one claim: bind it, provision a volume for it, or release its volume if the claim is gone."""
        if key not in self._claims.objects:
            if key in self._volume_of:
                self._release(self._volume_of[key])
            return
        claim = self._claims.objects[key].obj
        named = claim["spec"].get("volumeName", "")
        if claim["status"]["phase"] != "Pending":
            is_complete = keys.BIND_COMPLETED in claim["metadata"].get("annotations", {})
            if named not in self._volumes.objects:
                self._put(self._claims, claim, status={**claim["status"], "phase": "Lost"})
            elif not is_complete and (chosen := self._chosen(key, claim)):
                self._bind(claim, chosen)  # the volume controller goes by the annotation, whatever the phase says
            return
        sort = self._classes.objects.get(claim["spec"].get("storageClassName", ""))
        waits = sort is not None and sort.obj["volumeBindingMode"] == "WaitForFirstConsumer"
        node = claim["metadata"].get("annotations", {}).get(keys.SELECTED_NODE, "")
        if volume := self._chosen(key, claim) or (None if waits or named else self._smallest(claim)):
            self._bind(claim, volume)
        elif named or sort is None or sort.obj["provisioner"] == keys.NO_PROVISIONER:
            self._waiting[key] = None
        elif node or not waits:
            self._make_volume(key, claim, sort.obj, node)

    def _chosen(self, key: str, claim: Obj) -> Obj | None:
        """Return the volume that is pre-bound to a claim, by `claimRef` or `volumeName`, or None."""
        found = self._volumes.objects.get(self._volume_of.get(key) or claim["spec"].get("volumeName", ""))
        owner = found.obj["spec"].get("claimRef", {}) if found else {}
        uid = claim["metadata"]["uid"]  # a volume that was an earlier claim's of this name is not free again
        return found.obj if found and owner.get("uid", uid) == uid else None

    def _smallest(self, claim: Obj) -> Obj | None:
        """Return the smallest unbound volume that satisfies a claim, or None."""
        wanted = claim["spec"]
        size = number(wanted["resources"]["requests"]["storage"])
        fitting = []
        for name in self._free:
            volume = self._volumes.objects[name].obj
            spec, labels = volume["spec"], volume["metadata"].get("labels", {})
            if (
                spec.get("storageClassName", "") == wanted.get("storageClassName", "")
                and number(spec["capacity"]["storage"]) >= size
                and set(wanted["accessModes"]) <= set(spec["accessModes"])
                and matches(wanted.get("selector", {}), labels)
            ):
                fitting.append(volume)
        return min(fitting, key=lambda volume: number(volume["spec"]["capacity"]["storage"]), default=None)

    def _bind(self, claim: Obj, volume: Obj) -> None:
        claim, volume = ({**each, "metadata": dict(each["metadata"])} for each in (claim, volume))
        join(claim, volume)
        self._put(self._volumes, volume)
        self._put(self._claims, claim)

    # ---------------------------------------------------------------- volumes

    def _make_volume(self, key: str, claim: Obj, sort: Obj, node: str) -> None:
        meta, spec, parameters = claim["metadata"], claim["spec"], sort.get("parameters", {})
        now = time.monotonic()
        if now < self._due.setdefault(meta["uid"], now + float(parameters.get("seconds", 0))):
            self._dirty[key] = None
            return
        del self._due[meta["uid"]]
        if why := parameters.get("refuses"):
            self._refuse(claim, why)
            return
        name, size = f"pvc-{meta['uid']}", spec["resources"]["requests"]["storage"]
        made = volume_spec(name, size, sort["metadata"]["name"], spec["accessModes"], self._reach(sort, node))
        volume = self._registry.create(_VOLUMES, "", {"metadata": {"name": name}, "spec": made}).obj
        self._bind(claim, volume)

    def _reach(self, sort: Obj, node: str) -> dict[str, str]:
        """Return the topology labels for a new volume.

        The volume is in the zone of `node`. Without such a node, it gets the first allowed topology of the StorageClass
        `sort`.
        """
        if node in self._nodes.objects:
            labels = self._nodes.objects[node].obj["metadata"].get("labels", {})
            return {keys.ZONE: labels[keys.ZONE]} if keys.ZONE in labels else {}
        allowed = (sort.get("allowedTopologies") or [{"matchLabelExpressions": ()}])[0]["matchLabelExpressions"]
        return {expression["key"]: expression["values"][0] for expression in allowed}

    def _refuse(self, claim: Obj, why: str) -> None:
        meta = claim["metadata"]
        warn(self._registry, "PersistentVolumeClaim", claim, "ProvisioningFailed", why)
        notes = {name: note for name, note in meta.get("annotations", {}).items() if name != keys.SELECTED_NODE}
        self._put(self._claims, {**claim, "metadata": {**meta, "annotations": notes}})

    def _release(self, name: str) -> None:
        """Release a volume whose claim is gone.

        A volume whose `claimRef` has no uid is left alone, because it is reserved for a future claim.
        """
        volume = self._volumes.objects[name].obj
        if not volume["spec"].get("claimRef", {}).get("uid"):
            return
        if volume["spec"].get("persistentVolumeReclaimPolicy") == "Delete":
            self._registry.delete(_VOLUMES, "", name, {})
        else:
            self._put(self._volumes, volume, status={"phase": "Released"})

    def _put(self, table: Table, obj: Obj, **parts: Obj) -> None:
        meta = dict(obj["metadata"])
        made = {**obj, "metadata": meta, **parts}
        if made != table.objects[key_of(meta.get("namespace", ""), meta["name"])].obj:
            self._registry.store.put(table, key_of(meta.get("namespace", ""), meta["name"]), made)
