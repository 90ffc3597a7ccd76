"""Under `capacity`, borrowers bear a loss of nodes before the queues that stay within what they deserve."""

import pytest

from tests.support.mixed_gpus import DEAD, GPU, GUIDE, H100, TREE, Mixed

pytestmark = [
    pytest.mark.parametrize("plugin", ["capacity", TREE]),
    pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"]),
    pytest.mark.parametrize("resource", [GPU, H100]),
]


def lose_a_node(world, how):
    world.add_node("h100", 9, **{"dead": DEAD, "cordoned": {"unschedulable": True}, "foreign": {}}[how])
    if how == "foreign":
        world.pod("foreign", node="h100-9", requests={GPU: 8}, scheduler="default-scheduler")


def three_teams(plugin, evicts, resource):
    world = Mixed(plugin, evicts, GUIDE, h100=2, t4=int(resource == H100))
    return world.teams("abc", deserved={resource: 8})


@pytest.mark.slow
@pytest.mark.parametrize("how", ["dead", "cordoned", "foreign"])
def test_a_job_as_large_as_its_quota_reclaims_from_a_borrower(plugin, evicts, resource, how):
    world = three_teams(plugin, evicts, resource)
    lose_a_node(world, how)
    world.submit("a", "h100", gpus=4, jobs=4)

    world.submit("b", "h100")
    world.restart()
    world.wait()

    assert (world.placed("b"), len(world.victims())) == (1, 2)


@pytest.mark.slow
@pytest.mark.parametrize("how", ["dead", "foreign"])
def test_a_team_at_its_quota_loses_nothing_while_a_borrower_runs(plugin, evicts, resource, how):
    world = three_teams(plugin, evicts, resource).teams("d")
    lose_a_node(world, how)
    world.submit("d", "h100")
    world.submit("a", "h100", gpus=2, jobs=4)

    world.submit("b", "h100", gpus=2)

    assert (world.placed("b"), world.victims()) == (1, ["d-0"])


@pytest.mark.slow
@pytest.mark.parametrize("how", ["dead", "foreign"])
def test_busy_teams_share_what_is_left(plugin, evicts, resource, how):
    world = three_teams(plugin, evicts, resource)
    lose_a_node(world, how)

    for team in "abc":
        world.submit(team, "h100", gpus=1, jobs=8)

    assert sorted(world.pods_by_type(team).total() for team in "abc") == [5, 5, 6]
    assert len(world.victims()) == 5
