"""`reclaimable: false` on a parent protects the queues below it from other queues, but not from each other."""

import pytest

from tests.support.harness import SessionWorld
from tests.system.week.faults.marks import faulty, setting_up

CONF = """
actions: "enqueue, allocate, {action}, backfill"
tiers:
- plugins: [{{name: priority}}, {{name: gang, enableReclaimable: false}}, {{name: conformance}}]
- plugins: [{{name: predicates}}, {{name: capacity, enableHierarchy: true}}, {{name: nodeorder}}]
"""


@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
@pytest.mark.parametrize(
    ("is_reclaimable", "queue", "evictions"),
    [
        (True, "outside", 1),
        (False, "speech", 1),
        faulty(False, "outside", 0, reason="only the victim's own queue is asked whether it is reclaimable"),
    ],
)
def test_only_a_sibling_reclaims_below_a_parent_that_is_not_reclaimable(action, is_reclaimable, queue, evictions):
    world = SessionWorld(CONF.format(action=action))
    world.node("n", cpu=8)
    world.queue("root")
    world.queue("outside", parent="root", deserved={"cpu": 4})
    world.queue("lab", parent="root", deserved={"cpu": 4}, reclaimable=is_reclaimable)
    for team in "vision", "speech":
        world.queue(team, parent="lab", deserved={"cpu": 2})
    for number in range(8):
        world.gang(f"borrower-{number}", queue="vision", cpu=1, on="n", phase="Running")
    world.gang("owner", queue=queue, cpu=1)

    with setting_up():
        world.session(3)

    assert len(world.evicted()) == evictions
