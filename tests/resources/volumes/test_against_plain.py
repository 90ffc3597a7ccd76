"""Random storage: what the columns say of every node is what the plain algorithm says, and so are the volumes taken."""

import random
from typing import Any

import pytest

from tests.resources.volumes.plain import Storage as PlainStorage
from tests.support.harness import SessionWorld
from vcsched.kube import keys
from vcsched.resources.volumes.storage import Storage
from vcsched.simulator.fragments import number

Obj = dict[str, Any]

COUNTING = "counts.example.com"


class Situation:
    """A few nodes, classes and volumes, and a pod with one to three claims."""

    def __init__(self, seed: int) -> None:
        draw = self._draw = random.Random(seed)
        world = self.world = SessionWorld()
        for index in range(5):
            labels = {keys.HOSTNAME: f"n-{index}"} | ({keys.ZONE: draw.choice("ab")} if draw.random() < 0.8 else {})
            world.node(f"n-{index}", cpu=4, labels=labels)
        classes = [
            world.storage_class("local", provisioner=keys.NO_PROVISIONER),
            world.storage_class("fast", zones=draw.choice([[], ["a"], ["b"]])),
            world.storage_class("counted", provisioner=COUNTING),
        ]
        names = [f"claim-{index}" for index in range(draw.randint(1, 3))]
        volumes = [self._volume(index, names) for index in range(draw.randint(0, 7))]
        self.claims = [self._claim(name) for name in names]
        volumes = list(world.of("PersistentVolume"))
        driver = {"kind": "CSIDriver", "metadata": {"name": COUNTING}, "spec": {"storageCapacity": True}}
        capacities = [
            {
                "kind": "CSIStorageCapacity",
                "metadata": {"name": f"left-{zone}", "namespace": "default"},
                "storageClassName": "counted",
                "capacity": f"{draw.randint(0, 4)}Gi",
                "nodeTopology": {"matchLabels": {keys.ZONE: zone}},
            }
            for zone in "ab"
            if draw.random() < 0.7
        ]
        self.pod = world.pod("web", cpu=1, claims=names)
        self.plain = PlainStorage(volumes, classes, [driver], capacities)
        world.sync()
        world.upsert([driver, *capacities])

    def _volume(self, index: int, claims: list[str]) -> Obj:
        draw = self._draw
        place: Obj = draw.choice([{}, {"zone": draw.choice("ab")}, {"node": f"n-{draw.randrange(5)}"}])
        modes = draw.choice([["ReadWriteOnce"], ["ReadWriteOnce", "ReadWriteMany"]])
        volume = self.world.volume(
            f"disk-{index}",
            size=f"{draw.randint(1, 4)}Gi",
            storage_class=draw.choice(["local", "local", "fast"]),
            modes=modes,
            labels=draw.choice([None, {"kind": "ssd"}]),
            **place,
        )
        if draw.random() < 0.15:
            volume["spec"]["volumeMode"] = "Block"
        if draw.random() < 0.15:
            volume["spec"]["claimRef"] = {"namespace": "default", "name": draw.choice([*claims, "other"])}
        return volume

    def _claim(self, name: str) -> Obj:
        draw = self._draw
        options: Obj = draw.choice([{}, {}, {}, {"zone": draw.choice("ab")}])
        claim = self.world.claim(
            name,
            size=f"{draw.randint(1, 4)}Gi",
            storage_class=draw.choice(["local", "local", "fast", "counted"]),
            modes=[draw.choice(["ReadWriteOnce", "ReadWriteOnce", "ReadWriteMany"])],
            **options,
        )
        if draw.random() < 0.2:
            claim["spec"]["selector"] = {"matchLabels": {"kind": "ssd"}}
        if not options and draw.random() < 0.15:
            claim["metadata"]["annotations"] = {keys.SELECTED_NODE: f"n-{draw.randrange(5)}"}
        return claim


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(200))
def test_random_storage_is_judged_as_the_plain_algorithm_does(seed: int) -> None:
    situation = Situation(seed)
    world = situation.world
    ssn = world.open()
    task = world.task("web")
    assert ssn.pre_predicate(task) is None
    ask = ssn.search.ask(task)
    for node in ssn.nodes.values():
        obj = world.get("Node", node.name, "")
        expected = situation.plain.reasons(situation.claims, obj)
        found = {reason for _, reason in ssn.search.reasons_at(ask, node.row, room=False)}
        assert bool(found) == bool(expected), (node.name, found, expected)
        assert found <= expected, node.name
        if not found:
            _takes_the_same(situation, obj, node)
    ssn.close()


def _takes_the_same(situation: Situation, obj: Obj, node: Any) -> None:
    """The volumes that the pod would get on the node are as large as the plain algorithm's, and free again after."""
    world = situation.world
    waiting = [c for c in situation.claims if not c["spec"].get("volumeName") and not c["metadata"].get("annotations")]
    matched, _ = situation.plain.match(waiting, obj)
    storage, task = world.cache.part(Storage), world.task("web")
    free = {name: pool.free() for name, pool in storage.pools.items()}
    storage.choices.choose(task, node)
    taken = {claim.name: claim.choice.volume for claim in task.volume_claims if claim.choice is not None}
    assert {name: volume.traits.size for name, volume in taken.items() if volume is not None} == {
        name: int(number(volume["spec"]["capacity"]["storage"])) for name, volume in matched.items()
    }
    storage.choices.release(task)
    assert {name: pool.free() for name, pool in storage.pools.items()} == free
