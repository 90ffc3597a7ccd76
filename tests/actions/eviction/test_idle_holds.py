"""What a lesser gang holds while it waits for a terminating pod does not keep a job from its node."""

import pytest

from tests.actions.eviction.rivals import ACTIONS, cluster, evicted
from vcsched.model.status import PENDING
from vcsched.simulator.storage.registry import stamp_of

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("action", ACTIONS)]


def with_a_slow_end(action, nodes=2):
    """Return `cluster` with nodes of 2 CPUs. `v` has one on n0. On n1, one is taken for good and one for a while."""
    world, victim, job = cluster(action, "default", nodes=nodes, cpus=2)
    world.running("v", on="n0", **victim)
    world.pod("foreign", node="n1", scheduler="default-scheduler", cpu=1)
    leaving = world.running("leaving", on="n1", **victim).pods[0]
    leaving["metadata"] |= {"deletionTimestamp": stamp_of(world.now + 600), "deletionGracePeriodSeconds": 600}
    return world, victim, job


@pytest.mark.parametrize("is_held", [False, True])
@pytest.mark.parametrize("comes_later", [False, True])
def test_a_job_takes_a_node_of_which_a_lesser_gang_holds_a_part(action, is_held, comes_later):
    world, victim, job = with_a_slow_end(action)
    if is_held:
        world.gang("waiting", pods=2, **victim)
    if comes_later:
        world.session(3)
    world.gang("job", **job | {"cpu": 2})

    assert evicted(world) == ["v-0"]
    world.reply()
    world.session(2)
    world.delete(world.get("Pod", "v-0"))
    world.session()
    assert world.binds() == {"default/job-0": "n0"}


def test_a_protected_gang_keeps_its_hold(action):
    world, victim, job = with_a_slow_end(action)
    world.gang("waiting", pods=2, **victim | {"priority_class": "system-node-critical", "priority": 0})
    world.gang("job", **job | {"cpu": 2})

    assert evicted(world) == []


def test_a_hold_stays_if_its_end_would_not_help(action):
    world, victim, job = with_a_slow_end(action)
    world.gang("waiting", pods=2, **victim)
    world.gang("job", pods=2, **job | {"cpu": 2})
    world.session(3)
    ssn = world.open()
    before = ssn.cluster_state.changes

    for each in world.scheduler.actions:
        each.execute(ssn)

    assert PENDING not in {world.task(f"waiting-{number}").status for number in range(2)}
    assert (ssn.cluster_state.changes, world.evicted()) == (before, [])


def test_a_hold_ends_in_place_of_an_eviction(action):
    world, victim, job = with_a_slow_end(action, nodes=3)
    world.running("w", on="n2", **victim | {"cpu": 2})
    world.gang("waiting", pods=2, **victim)
    world.gang("job", pods=3, **job)

    assert evicted(world) == ["v-0"]
