"""What another configuration says of jobs that run comes a few in each session; what its plugins must know of them they
know at once."""

import pytest

from tests.support.harness import SessionWorld
from vcsched.cache.cluster_state import REVIEWED
from vcsched.conf.reader import parse
from vcsched.kube.keys import REASON_SCHEDULED
from vcsched.kube.write.bodies import podgroup_status

BARE = 'actions: "enqueue, allocate, preempt"\ntiers:\n- plugins:\n  - name: priority\n  - name: predicates\n'
WITH_GANG = BARE + "  - name: gang\n"


def _said_scheduled(world: SessionWorld) -> int:
    """PodGroups that were told that their gang runs."""
    return sum(
        any(condition["type"] == REASON_SCHEDULED for condition in podgroup_status(message).get("conditions", ()))
        for message in world.statuses().values()
    )


@pytest.mark.slow
def test_jobs_that_run_hear_from_another_configuration_a_few_in_each_session() -> None:
    world = SessionWorld(BARE)
    world.nodes(1, cpu=1000, pods=1000)
    jobs = REVIEWED + 20
    for number in range(jobs):
        world.gang(f"g{number}", pods=1, cpu=1)
    world.session()
    world.confirm()
    world.reply()
    world.session()
    assert _said_scheduled(world) == 0

    world.scheduler.configure(parse(WITH_GANG))
    world.gang("new", pods=1, cpu=1)
    world.session()
    assert _said_scheduled(world) == REVIEWED + 1
    world.session()
    assert _said_scheduled(world) == jobs + 1


def test_new_plugins_know_in_their_first_session_who_runs() -> None:
    world = SessionWorld(BARE.replace(", preempt", ""))
    world.priority_class("high", 1000)
    world.nodes(1, cpu=REVIEWED + 2, pods=1000)
    for number in range(REVIEWED):
        world.gang(f"before{number}", pods=1, cpu=1)
    world.gang("large", pods=2, min_member=1, cpu=1)
    world.session()
    world.confirm()
    world.reply()
    world.gang("urgent", pods=1, cpu=1, priority_class="high")
    world.session()
    assert not world.evicted()

    world.scheduler.configure(parse(WITH_GANG))
    world.session()
    assert len(world.evicted()) == 1
