"""The limits of a queue mean the same wherever they stand in a tree."""

import pytest

from tests.support.harness import SessionWorld
from tests.system.week.clock import MINUTE
from tests.system.week.cluster.api import VOLCANO
from tests.system.week.company.scenario import gpus
from tests.system.week.faults.marks import require
from tests.system.week.objects import GPU

FLAT = """
actions: "enqueue, allocate, backfill"
tiers:
- plugins: [{name: priority}, {name: gang}, {name: conformance}]
- plugins: [{name: predicates}, {name: %s}, {name: nodeorder}]
"""


@pytest.mark.slow
@pytest.mark.parametrize("queue", ["team", "department"])
@pytest.mark.parametrize("capability", [{GPU: "8"}, {"pods": "2"}], ids=["GPUs", "pods"])
def test_plan_refuses_a_gang_that_exceeds_the_capability_of_its_queue_or_the_parent(company_of, queue, capability):
    cluster = company_of(4)
    cluster.add_queue("department", gpus(h100=8))
    cluster.add_queue("team", gpus(h100=8), "department")
    cluster.api.patch(cluster.api.get(VOLCANO, "Queue", queue), {"spec": {"capability": capability}})
    cluster.run(MINUTE)

    answer = cluster.plan("big", "team", size=4, gpus=4, annotated=True)

    assert answer.never, answer


@pytest.mark.parametrize("parent", [None, "department"])
@pytest.mark.parametrize("plugin", ["proportion", "capacity"])
def test_guarantees_shrink_alike_in_an_outage_whatever_the_parent_if_the_hierarchy_is_off(plugin, parent):
    world = SessionWorld(FLAT % plugin)
    world.nodes(2, cpu=32, resources={GPU: 8})
    for name in "xy":
        world.node(name, cpu=32, resources={GPU: 8}, unschedulable=True)
    world.queue("department")
    for team in "ab":
        world.queue(team, parent=parent, guarantee={GPU: 16}, deserved={GPU: 16})

    for team in "ab":
        for number in range(4):
            world.gang(f"{team}{number}", queue=team, cpu=1, requests={GPU: 4})
        world.session(2)
        world.confirm()
        world.session()

    assert [4 * sum(world.bound(f"{team}{number}") for number in range(4)) for team in "ab"] == [8, 8]


@pytest.mark.slow
def test_a_question_between_two_sessions_hides_no_new_gpu_type_from_the_shares(company_of, caplog):
    cluster = company_of(2, a=8, b=8)
    cluster.set_guarantee("a", 8)
    require(cluster.starts(cluster.submit("gang", "a", size=2, gpus=8), MINUTE), "a gang has borrowed a node")
    owner = cluster.submit("owner", "b", gpus=8)
    cluster.run(MINUTE)

    before = cluster.explain(owner)
    cluster.nodes.add("a0", "a100")

    assert cluster.starts(owner, MINUTE), before
    assert [record.message for record in caplog.records if record.levelname == "ERROR"] == []
