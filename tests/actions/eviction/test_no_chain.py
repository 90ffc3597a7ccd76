"""Who is reclaimed from does not push out others in turn, as long as a queue that wants nothing back could give."""

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY


def test_a_queue_gives_no_pod_that_it_could_reclaim_elsewhere() -> None:
    """It holds too much memory and too little cpu, so it owes such a pod and deserves it, too."""
    world = LiveWorld(CAPACITY)
    world.nodes(2, cpu=2, memory="8Gi")
    world.queue("mixed", deserved={"cpu": 2, "memory": "1Gi"})
    world.queue("greedy", deserved={"cpu": 1, "memory": "2Gi"})
    world.queue("ours", deserved={"cpu": 1, "memory": "4Gi"})
    for number in range(2):
        world.running(f"mixed{number}", on="n-0", cpu=1, memory="4Gi", queue="mixed")
        world.running(f"greedy{number}", on="n-1", cpu=1, memory="4Gi", queue="greedy")
    world.gang("ours", cpu=1, memory="4Gi", queue="ours", min_resources=None)

    world.play_until_quiet()

    assert [name[:6] for name in world.victims()] == ["greedy"]
    assert world.placed("ours") == 1


def test_a_queue_gives_no_pod_without_which_it_would_lack_something() -> None:
    """What is left of the share of a queue that loses a large pod would go to its small ones."""
    world = LiveWorld(CAPACITY)
    world.nodes(2, cpu=4)
    world.queue("lumpy", deserved={"cpu": 3})
    world.queue("even", deserved={"cpu": 2})
    world.queue("ours", deserved={"cpu": 2})
    for number in range(2):
        world.running(f"lump{number}", on="n-0", cpu=2, queue="lumpy")
        world.running(f"even{number}", on="n-1", cpu=2, queue="even")
    world.gang("ours", cpu=2, queue="ours", min_resources=None)
    world.gang("crumb", cpu=1, queue="lumpy", min_resources=None)

    world.play_until_quiet()

    assert [name[:4] for name in world.victims()] == ["even"]
    assert world.placed("ours") == 1
