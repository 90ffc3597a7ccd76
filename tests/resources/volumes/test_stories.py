"""Anything may happen to storage in any order: what is kept stays what the objects say, no volume serves two claims,
and no pod is bound before its volumes are there.

`SessionWorld.session` recomputes everything after each session.
"""

import random
from collections import Counter
from collections.abc import Callable
from typing import Any

import pytest

from tests.resources.volumes.attachments import attachment, limit
from tests.resources.volumes.storage_world import StorageWorld
from vcsched.kube import keys
from vcsched.kube.link import Bind, KeepVolume, SelectNode, Wrote
from vcsched.resources.volumes.storage import Storage

Obj = dict[str, Any]

STEPS = 50
CLASSES = ("local", "fast", "late")


class Story:
    """A world to which things happen."""

    def __init__(self, seed: int) -> None:
        self.draw = random.Random(seed)
        self.world = StorageWorld()
        self.world.nodes(4, cpu=4, labels={keys.ZONE: ["a", "b"], keys.HOSTNAME: [f"n-{index}" for index in range(4)]})
        self.world.storage_class("local", provisioner=keys.NO_PROVISIONER)
        self.world.storage_class("fast")
        self.count = Counter[str]()
        self.gone: set[str] = set()
        self.binds = 0  # how many were checked

    def one_of(self, kind: str) -> Obj | None:
        there = [obj for obj in self.world.of(kind) if obj["metadata"]["uid"] not in self.gone]
        return self.draw.choice(there) if there else None

    def name(self, kind: str) -> str:
        self.count[kind] += 1
        return f"{kind}-{self.count[kind]}"

    # ---------------------------------------------------------------- what happens

    def claim(self) -> None:
        options: Obj = self.draw.choice([{}, {}, {"zone": "a"}, {"node": "n-1"}])
        modes = [self.draw.choice(["ReadWriteOnce", "ReadWriteMany", "ReadWriteOncePod"])]
        size = f"{self.draw.randint(1, 3)}Gi"
        self.world.claim(self.name("claim"), storage_class=self.draw.choice(CLASSES), modes=modes, size=size, **options)

    def volume(self) -> None:
        place: Obj = self.draw.choice([{}, {"zone": "b"}, {"node": "n-2"}])
        modes = ["ReadWriteOnce", "ReadWriteMany"]
        self.world.volume(
            self.name("disk"), storage_class="local", size=f"{self.draw.randint(1, 4)}Gi", modes=modes, **place
        )

    def gang(self) -> None:
        claims = [f"claim-{self.draw.randint(1, 6)}" for _ in range(self.draw.randint(0, 2))]
        pods = self.draw.randint(1, 3)
        own = {"claims": claims} if claims else {}
        self.world.gang(self.name("gang"), pods=pods, min_member=self.draw.randint(1, pods), cpu=1, **own)

    def late_class(self) -> None:
        if not self.count["late"]:
            self.count["late"] = 1
            self.world.storage_class("late")

    def removed(self) -> None:
        obj = self.one_of(self.draw.choice(["Pod", "Pod", "PersistentVolumeClaim", "PersistentVolume"]))
        if obj is not None:
            self.gone.add(obj["metadata"]["uid"])
            self.world.sync()
            self.world.delete(obj)

    def limits(self) -> None:
        node = f"n-{self.draw.randrange(4)}"
        self.world.upsert([limit(node, self.draw.randint(0, 3))])

    def attached(self) -> None:
        volume = self.one_of("PersistentVolume")
        if volume is not None:
            made = attachment(f"n-{self.draw.randrange(4)}", volume["metadata"]["name"])
            (self.world.delete if self.draw.random() < 0.4 else lambda obj: self.world.upsert([obj]))(made)

    def moved(self) -> None:
        """A node gets another zone, or is deleted and comes back."""
        self.world.sync()
        node = self.world.get("Node", f"n-{self.draw.randrange(4)}", "")
        if self.draw.random() < 0.5:
            node["metadata"]["labels"][keys.ZONE] = self.draw.choice("ab")
        else:
            self.world.delete(node)
        self.world.upsert([node])

    def answered(self) -> None:
        """Writes to claims and volumes succeed or fail; some claims are bound then."""
        for message in self.world.of_type(KeepVolume) + self.world.of_type(SelectNode):
            kind = "PersistentVolume" if isinstance(message, KeepVolume) else "PersistentVolumeClaim"
            obj = next(o for o in self.world.of(kind) if o["metadata"]["uid"] == message.uid)
            works = self.draw.random() < 0.8 and message.uid not in self.gone
            if works and isinstance(message, KeepVolume):
                owner = {"namespace": message.claim_namespace, "name": message.claim_name, "uid": message.claim_uid}
                obj["spec"]["claimRef"] = owner
            elif works and isinstance(message, SelectNode):
                obj["metadata"].setdefault("annotations", {})[keys.SELECTED_NODE] = message.node
            if works:
                self.world.upsert([obj])
            self.world.cache.link.put(Wrote(message.no, works, 200 if works else 404, "" if works else "refused"))
        self.world.writes = [m for m in self.world.writes if type(m) not in (KeepVolume, SelectNode)]
        self.world.take()

    def bound(self) -> None:
        """The volume controller binds what was kept or made; a provisioner may give up instead."""
        for claim in list(self.world.of("PersistentVolumeClaim")):
            meta = claim["metadata"]
            if meta["uid"] in self.gone or claim["spec"].get("volumeName") or self.draw.random() < 0.5:
                continue
            kept = [v for v in self.world.of("PersistentVolume") if _is_kept(v, claim) and _uid(v) not in self.gone]
            if kept:
                self.world.bind_claim(meta["name"], kept[0]["metadata"]["name"])
            elif keys.SELECTED_NODE in meta.get("annotations", {}):
                if self.draw.random() < 0.3:
                    del meta["annotations"][keys.SELECTED_NODE]
                    self.world.upsert([claim])
                else:
                    self.world.bind_claim(meta["name"])

    def session(self) -> None:
        self.world.session()

    def later(self) -> None:
        self.world.now += self.draw.choice([5.0, 30.0, 700.0])
        self.world.take()

    # ---------------------------------------------------------------- what must hold

    def check(self) -> None:
        """After each event."""
        cluster_state = self.world.cache.cluster_state
        chosen = [
            c.choice.volume
            for c in cluster_state.part(Storage).claims.values()
            if c.choice is not None and c.choice.volume
        ]
        assert len(chosen) == len(set(chosen)), "a volume was chosen for two claims"
        binds = [message for message in self.world.writes if type(message) is Bind]
        for message in binds[self.binds :]:
            task = cluster_state.tasks.get(message.uid)
            for claim in task.volume_claims if task is not None else ():
                assert claim.is_bound or not claim.exists, f"{message.name} was bound before {claim.key}"
        self.binds = len(binds)


def _uid(obj: Obj) -> str:
    return str(obj["metadata"]["uid"])


def _is_kept(volume: Obj, claim: Obj) -> bool:
    return bool(volume["spec"].get("claimRef", {}).get("uid") == claim["metadata"]["uid"])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(25))
def test_whatever_happens_to_storage_the_picture_is_right(seed: int) -> None:
    story = Story(seed)
    happens: list[Callable[[], None]] = [
        *[story.claim] * 4, *[story.volume] * 3, *[story.gang] * 5, story.late_class, *[story.removed] * 2,
        story.limits, story.attached, story.moved, *[story.answered] * 4, *[story.bound] * 4,
        *[story.session] * 6, story.later,
    ]  # fmt: skip
    for _ in range(STEPS):
        story.draw.choice(happens)()
        story.check()
    story.session()
