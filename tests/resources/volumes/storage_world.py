"""A world with claims that wait for their first pod."""

from typing import Any

from tests.support.harness import SessionWorld
from vcsched.kube import keys
from vcsched.kube.link import KeepVolume, SelectNode, Wrote
from vcsched.simulator.volumes import join

Obj = dict[str, Any]


class StorageWorld(SessionWorld):
    """Plays the volume controller and the provisioner by hand."""

    def written(self) -> None:
        """The API server takes all that was written to claims and volumes since the last time."""
        for message in self.of_type(KeepVolume):
            volume = self.get("PersistentVolume", message.name, "")
            claim = {"namespace": message.claim_namespace, "name": message.claim_name, "uid": message.claim_uid}
            volume["spec"]["claimRef"] = claim
            self._answer(message.no, volume)
        for message in self.of_type(SelectNode):
            claim = self.get("PersistentVolumeClaim", message.name, message.namespace)
            claim["metadata"].setdefault("annotations", {})[keys.SELECTED_NODE] = message.node
            self._answer(message.no, claim)
        self.writes = [m for m in self.writes if type(m) not in (KeepVolume, SelectNode)]

    def _answer(self, number: int, obj: Obj) -> None:
        self.upsert([obj])
        self.cache.link.put(Wrote(number, True, 200))
        self.take()

    def bind_claim(self, name: str, volume: str = "") -> None:
        """A claim is bound: to this volume, or to a new one that every node reaches."""
        claim = self.get("PersistentVolumeClaim", name)
        made = self.get("PersistentVolume", volume, "") if volume else self.volume(f"new-{name}")
        join(claim, made)
        self.sync()
        self.upsert([made, claim])
        self.take()

    def take(self) -> None:
        """Take in what came and note what is written."""
        self.cache.drain()
        self.writes.extend(self.cache.link.take())
