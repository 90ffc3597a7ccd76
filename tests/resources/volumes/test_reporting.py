"""What a pod that waits is told about its claims."""

from tests.resources.volumes.storage_world import StorageWorld
from vcsched.kube import keys


def zones() -> StorageWorld:
    """Two nodes with two CPUs in zone a, one in zone b."""
    world = StorageWorld()
    world.nodes(2, prefix="a", cpu=2, labels={keys.ZONE: "a"})
    world.nodes(1, prefix="b", cpu=16, labels={keys.ZONE: "b"})
    world.storage_class("fast")
    return world


def test_a_claim_says_where_its_volume_is_and_what_lacks_there() -> None:
    world = zones()
    world.claim("data", zone="a")
    world.gang("web", pods=1, cpu=8, claims=["data"])

    world.session()

    assert "claim data is bound in zone a, where 2 of 2 nodes have no room for cpu 8" in world.why("web")


def test_where_a_claim_is_missing_nothing_is_said_of_nodes() -> None:
    world = zones()
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()

    assert world.why("web") == 'persistentvolumeclaim "data" not found; claim data does not exist; create it'
    (condition,) = world.marks()["default/web-0"].conditions
    assert condition.reason == "UnmetNeed"  # an autoscaler's nodes would not help


def test_a_claim_whose_class_is_missing_says_so() -> None:
    world = zones()
    world.claim("data", storage_class="slow")
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()

    assert "claim data wants storage class slow, which does not exist; create it" in world.why("web")


def test_a_claim_for_which_no_volume_is_free_says_how_large_one_must_be() -> None:
    world = zones()
    world.storage_class("local", provisioner=keys.NO_PROVISIONER)
    world.volume("small", storage_class="local", size="1Gi")
    world.claim("data", storage_class="local", size="5Gi")
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()

    assert "claim data wants a free volume of class local with 5Gi or more; create one" in world.why("web")


def test_who_has_a_node_says_which_volume_is_being_waited_for() -> None:
    world = zones()
    world.claim("data", storage_class="fast")
    world.gang("web", pods=1, cpu=1, claims=["data"])
    world.session()
    world.now += 20

    why = world.scheduler.diagnoser.diagnose(world.job("web"))

    assert why is not None
    assert "1 wait for volumes: claim data for node b-0 since 20 s" in why.sentence
