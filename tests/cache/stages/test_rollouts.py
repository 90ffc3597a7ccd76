"""The gang of a Deployment while it has two ReplicaSets.

tests/system/e2e/test_rolling_updates.py has the real controllers.
"""

import pytest

from tests.support.workloads.operators import made, pod, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.controllers import podgroup
from vcsched.kube import keys
from vcsched.simulator.fragments import Obj


class Deployment:
    """Four pods of one CPU that are a gang; `group` says which sort of group they have."""

    def __init__(self, world: WorkloadWorld, group: str) -> None:
        self._world, self._group = world, group
        self._obj = made("apps/v1", "Deployment", "a", {})
        self.of_pods: dict[str, str] = {}
        self._sets: dict[int, Obj] = {}
        self._groups: dict[int, Obj] = {}

    def scale(self, *replicas: int) -> list[int]:
        """Give each revision so many pods, run sessions, and return how many pods of each have a node."""
        self._world.sync()
        for revision, count in enumerate(replicas):
            self._scale(revision, count)
        self._world.create()
        bound = [name for name, each in self._world.made.items() if "nodeName" in each["spec"]]
        return [sum(name.startswith(f"a-{revision}-") for name in bound) for revision in range(len(replicas))]

    def _scale(self, revision: int, count: int) -> None:
        world, notes = self._world, {keys.REVISION: str(revision), keys.DESIRED_REPLICAS: "4"}
        new = made("apps/v1", "ReplicaSet", f"a-{revision}", {}, self._obj, annotations=notes)
        owner, of_pods = self._sets.setdefault(revision, new), dict(self.of_pods)
        (notes if self._group == "derived" else of_pods)[keys.GROUP_MIN_MEMBER] = "4"
        before, owner["spec"]["replicas"] = owner["spec"].get("replicas", 0), count
        world.upsert([owner])
        for number in range(count, before):
            world.delete(world.made[f"a-{revision}-{number}"])
        if self._group == "generated" and not count:
            world.delete(self._groups[revision])
        for number in range(before, count):
            added = pod(f"a-{revision}-{number}", template() | {"metadata": {"annotations": of_pods}}, owner)
            if self._group == "generated":
                name = added["metadata"]["annotations"][keys.GROUP_NAME] = podgroup.group_name(added)
                spec = podgroup.pod_group(added, owner)["spec"]
                if revision not in self._groups:
                    self._groups[revision] = made("scheduling.volcano.sh/v1beta1", "PodGroup", name, spec)
                    world.upsert([self._groups[revision]])
            world.upsert([added])


@pytest.fixture(params=["bare", "derived", "generated"])
def deployment(world: WorkloadWorld, request: pytest.FixtureRequest) -> Deployment:
    world.nodes(3, cpu=1)
    return Deployment(world, request.param)


def test_each_new_pod_takes_the_place_of_an_old_one_at_once(world, deployment):
    world.node("fourth", cpu=1)
    assert deployment.scale(4) == [4]

    steps = [deployment.scale(*replicas) for replicas in [(3, 2), (2, 3), (1, 4), (0, 4)]]

    assert steps == [[3, 1], [2, 2], [1, 3], [0, 4]]
    assert world.gang_of().min_available == 4


def test_an_update_does_not_start_a_part_of_a_pending_gang(world, deployment):
    assert deployment.scale(4) == [0]

    assert deployment.scale(3, 2) == [0, 0]

    written = len(world.writes)
    world.session(3)
    assert world.writes[written:] == []


def test_a_pending_gang_that_starts_in_steps_keeps_its_nodes_from_others(world, deployment):
    deployment.scale(4)
    deployment.scale(3, 2)
    world.node("fourth", cpu=1)
    assert deployment.scale(3, 2) == [0, 2]

    world.gang("other", pods=1, cpu=1)
    steps = [deployment.scale(*replicas) for replicas in [(3, 2), (2, 3), (0, 3), (0, 4)]]

    assert steps == [[0, 2], [0, 3], [0, 3], [0, 4]]


def test_a_deployment_that_is_scaled_to_zero_holds_nothing(world, deployment):
    world.node("fourth", cpu=1)
    assert deployment.scale(3, 2) == [0, 2]
    world.gang("other", pods=4, cpu=1)

    deployment.scale(0, 0)

    assert world.bound("other") == 4


def test_the_hold_for_new_pods_that_never_get_ready_ends(world, deployment):
    world.node("fourth", cpu=1)
    deployment.scale(3, 2)
    world.priority_class("high", 100)
    world.gang("other", pods=2, cpu=1, priority_class="high")
    world.session()
    assert "held for" in world.why("other")

    world.now += 16 * 60
    world.session(2)

    assert world.bound("other") == 2


def test_new_pods_stay_in_the_rack_of_the_running_ones(world, deployment):
    deployment.of_pods = {keys.TOPOLOGY_REQUIRED: "rack"}
    for rack, cpu in (("small", 2), ("large", 4)):
        world.node(rack, cpu=cpu, labels={"rack": rack})

    steps = [deployment.scale(*replicas) for replicas in [(4,), (3, 2), (2, 3), (1, 4), (0, 4)]]

    assert (steps[-1], set(world.binds().values())) == ([0, 4], {"large"})
