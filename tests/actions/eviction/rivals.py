"""A small cluster for each evicting action, with victims and a job that may evict them."""

from tests.support.racks import AWARE, add_node, empty

ACTIONS = ["preempt", "reclaim", "gangpreempt", "gangreclaim"]


def cluster(action, profile, nodes=1, cpus=4, more=""):
    """Return a world, the options of victims, and the options of a job that may evict them."""
    more = f"{AWARE}\n{more}\ncompatibility: {{profile: {profile}}}"
    world = empty(f"allocate, {action}", more, shares="capacity")
    for number in range(nodes):
        add_node(world, f"n{number}", cpu=f"{cpus}100m")
    if "preempt" in action:
        return world, {"priority_class": "low", "cpu": 1}, {"priority_class": "high", "cpu": 1}
    world.queue("owner", deserved={"cpu": nodes * cpus})
    return world, {"cpu": 1}, {"queue": "owner", "cpu": 1}


def evicted(world):
    world.session()
    return sorted(key.removeprefix("default/") for key in world.evicted())
