"""Held resources are marked, and those of a dead node are not free."""

from functools import partial

import pytest

from tests.support.plugins.reserving import cluster, end
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.node_map import nodes
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.listing import listing


def test_the_idle_part_of_a_reserved_node_is_held_until_its_gang_starts():
    world = cluster()
    end(world, "short")
    world.session()

    (group,) = capacity(world.cache, world.scheduler, {}).groups
    page = nodes(world.cache, world.scheduler, {})
    assert group.free["cpu"] == group.held["cpu"]
    assert int(group.held["cpu"]) == int(group.total["cpu"]) - int(group.used["cpu"]) == sum(page["held"]) > 0
    assert page["free"] == page["held"]

    end(world, "rest")
    world.session(2)
    assert world.bound("large") == 1
    assert capacity(world.cache, world.scheduler, {}).groups[0].held["cpu"] == "0"


@pytest.mark.slow
def test_the_list_of_jobs_names_the_hold_as_explain_does():
    world = cluster()
    end(world, "short")
    world.gang("small", cpu=1, phase="Inqueue")
    world.session()

    listed = Branch(partial(listing, world.cache, world.scheduler, {})).answer(60.0)["jobs"]

    assert [job["why"] for job in listed if job["name"] == "small"] == [
        {"stage": "held", "sentence": world.why("small")}
    ]


@pytest.mark.parametrize(
    ("options", "outage"),
    [({"taints": ["node.kubernetes.io/unreachable:NoSchedule"]}, "not ready"), ({"unschedulable": True}, "cordoned")],
)
def test_a_node_that_is_out_of_service_is_marked(world, options, outage):
    world.node("down", cpu=8, **options)
    world.node("up", cpu=2)
    world.session()

    page, (group,) = nodes(world.cache, world.scheduler, {}), capacity(world.cache, world.scheduler, {}).groups

    assert (page["closed"], page["outage"]) == ([True, False], [outage, ""])
    assert (group.down, group.free["cpu"]) == (1, "2")
