"""A living cluster with storage: claims are bound, made and refused while pods and volumes come and go.

Volume controllers and provisioners answer when `store` is called, so a pod waits for its volumes over several sessions.
"""

import itertools
import random
from typing import Any

from tests.support.actions.playing import LiveWorld
from vcsched.conf.loader import BUILT_IN
from vcsched.kube import keys
from vcsched.kube.link import Bind, KeepVolume, Outbound, SelectNode
from vcsched.simulator.volumes import join

Obj = dict[str, Any]

ZONES = ("a", "b")
LOCAL, MADE = "local", "made"


class StorageLife(LiveWorld):
    """Two classes: volumes of `LOCAL` are there, on one node each, those of `MADE` are made in the zone of the node."""

    def __init__(self, seed: int) -> None:
        super().__init__(BUILT_IN, leave_after=None)
        self.random = random.Random(seed)
        self._number = itertools.count()
        self.nodes(self.random.randint(2, 5), cpu=3, labels={keys.ZONE: ZONES})
        self.storage_class(LOCAL, provisioner=keys.NO_PROVISIONER)
        self.storage_class(MADE)

    # ---------------------------------------------------------------- what happens

    def step(self) -> None:
        """Something, most often what makes work."""
        does = [self.new_gang] * 4 + [self.new_volume] * 2 + [self.store] * 4 + [self.play] * 6
        does += [self.lose_pod, self.lose_claim, self.lose_volume, self.refuse]
        self.random.choice(does)()

    def new_gang(self) -> None:
        """One to three pods with claims of their own, with one that all share, or with a disk and no claim."""
        name = f"g{next(self._number)}"
        if self.random.random() < 0.2:
            disk = {"name": "disk", "azureDisk": {"diskURI": f"/disks/{self.random.randrange(3)}"}}
            self.gang(name, pods=self.random.randint(1, 3), cpu=1, spec={"volumes": [disk]})
            return
        kind = self.random.choice((LOCAL, MADE))
        if self.random.random() < 0.3:
            self.claim(f"shared-{name}", storage_class=kind, modes=["ReadWriteMany"])
            self.gang(name, pods=self.random.randint(1, 2), cpu=1, claims=[f"shared-{name}"])
        else:
            own = {f"c{number}": {"storage_class": kind} for number in range(self.random.randint(1, 2))}
            self.gang(name, pods=self.random.randint(1, 3), cpu=1, claims=own)  # type: ignore[arg-type]

    def new_volume(self) -> None:
        """A disk on some node."""
        node = self.random.choice(list(self.of("Node")))["metadata"]["name"]
        self.volume(f"v{next(self._number)}", storage_class=LOCAL, node=node, modes=["ReadWriteOnce", "ReadWriteMany"])

    def lose_pod(self) -> None:
        """Somebody deletes a pod."""
        if pods := [pod["metadata"]["name"] for pod in self.of("Pod")]:
            self.vanish(self.random.choice(pods))

    def lose_claim(self) -> None:
        """Somebody deletes a claim that no running pod has."""
        self._lose([claim for claim in self.of("PersistentVolumeClaim") if claim["status"]["phase"] != "Bound"])

    def lose_volume(self) -> None:
        """A free disk breaks."""
        self._lose([volume for volume in self.of("PersistentVolume") if volume["status"]["phase"] == "Available"])

    def _lose(self, among: list[Obj]) -> None:
        if among:
            meta = self.random.choice(among)["metadata"]
            kind = "PersistentVolumeClaim" if "namespace" in meta else "PersistentVolume"
            self.sync()
            self.delete(self.remove(kind, meta["name"]))
            self._sent = len(self)

    def refuse(self) -> None:
        """A provisioner makes no volume for this node."""
        for claim in self.of("PersistentVolumeClaim"):
            if claim["status"]["phase"] == "Pending" and claim["metadata"].get("annotations"):
                del claim["metadata"]["annotations"]
                self.show(claim)
                return

    def store(self) -> None:
        """The volume controller binds what names each other; provisioners make what is to be made."""
        self.sync()
        claims = {claim["metadata"]["name"]: claim for claim in self.of("PersistentVolumeClaim")}
        for volume in list(self.of("PersistentVolume")):
            owner = volume["spec"].get("claimRef")
            if owner and volume["status"]["phase"] != "Bound":
                claim = claims.get(owner["name"])
                if claim is None or claim["metadata"]["uid"] != owner["uid"]:
                    volume["status"]["phase"] = "Released"
                    self.show(volume)
                elif claim["status"]["phase"] == "Pending":
                    self._bind(claim, volume)
        for claim in claims.values():
            node = claim["metadata"].get("annotations", {}).get(keys.SELECTED_NODE)
            if node and claim["status"]["phase"] == "Pending":
                zone = self.get("Node", node)["metadata"]["labels"][keys.ZONE]
                self._bind(claim, self.volume(f"made-{claim['metadata']['uid']}", storage_class=MADE, zone=zone))

    def _bind(self, claim: Obj, volume: Obj) -> None:
        join(claim, volume)
        self.sync()
        self.show(volume)
        self.show(claim)

    # ---------------------------------------------------------------- what is written

    def _effect(self, write: Outbound) -> bool:
        if isinstance(write, KeepVolume):
            volume = self._find("PersistentVolume", write.name)
            if volume is None or "claimRef" in volume["spec"]:
                return False
            claim = {"namespace": write.claim_namespace, "name": write.claim_name, "uid": write.claim_uid}
            volume["spec"]["claimRef"] = claim
            self.show(volume)
            return True
        if isinstance(write, SelectNode):
            claim = self._find("PersistentVolumeClaim", write.name)
            if claim is None or claim["metadata"]["uid"] != write.uid:
                return False
            claim["metadata"].setdefault("annotations", {})[keys.SELECTED_NODE] = write.node
            self.show(claim)
            return True
        if isinstance(write, Bind):
            self._check(write)
        return super()._effect(write)

    def _find(self, kind: str, name: str) -> Obj | None:
        return next((obj for obj in self.of(kind) if obj["metadata"]["name"] == name), None)

    def _check(self, bind: Bind) -> None:
        """A pod is bound when its claims are, and where their volumes can be reached."""
        labels = self.get("Node", bind.node)["metadata"]["labels"]
        pod = self._find("Pod", bind.name)
        volumes = pod["spec"].get("volumes", ()) if pod else ()
        for name in [each["persistentVolumeClaim"]["claimName"] for each in volumes if "persistentVolumeClaim" in each]:
            claim = self._find("PersistentVolumeClaim", name)
            assert claim is not None, f"{bind.name} was bound without its claim"
            assert claim["status"]["phase"] == "Bound", f"{bind.name} was bound before its claim"
            volume = self.get("PersistentVolume", claim["spec"]["volumeName"])
            [term] = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"]
            [rule] = term["matchExpressions"]
            assert labels[rule["key"]] in rule["values"], f"{bind.name} on {bind.node} cannot reach {claim}"
