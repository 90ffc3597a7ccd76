"""A job that accepts several GPU types does not evict for a type that it would lose again."""

import pytest

from tests.support.mixed_gpus import GUIDE, H100, T4, Mixed
from vcsched.kube import keys

LIMITED = {"annotations": {keys.PROTECTION_LIMIT: "1h"}}
FORMS = pytest.mark.parametrize("form", [{"pods": 1}, {"pods": 2, "gpus": 4}, {"pods": 2, "gpus": 4, "min_member": 1}])
pytestmark = pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])


def borrowed(evicts, **on_h100):
    """Return a cluster in which `a` has borrowed the H100s of `b`, and later the T4s of `c`."""
    world = Mixed("capacity", evicts, GUIDE, h100=1, t4=1).teams("a", **LIMITED)
    world.teams("b", deserved={H100: 8}, **LIMITED).teams("c", deserved={T4: 8}, **LIMITED)
    world.submit("a-old", "h100", gpus=4, jobs=2, **on_h100)
    world.submit("a-new", "t4", gpus=4, jobs=2)
    return world


@pytest.mark.slow
@FORMS
def test_a_job_reclaims_the_type_of_its_own_team_although_another_has_cheaper_victims(evicts, form):
    world = borrowed(evicts)

    world.submit("b", **form)
    world.submit("c", "t4")

    assert (world.pods_by_type("b"), world.placed("c"), len(world.victims())) == ({"h100": form["pods"]}, 1, 4)


@pytest.mark.slow
@FORMS
def test_with_weights_a_job_reclaims_the_type_of_which_its_team_has_too_little(evicts, form):
    world = Mixed("proportion", evicts, GUIDE, h100=3, t4=3).teams("abc", **LIMITED)
    world.submit("a-old", "h100", jobs=3)
    world.submit("b-first", "t4")
    world.submit("a-new", "t4", jobs=2)

    world.submit("b-any", **form)
    world.submit("c", "t4")

    assert (world.pods_by_type("b-any"), world.placed("c"), len(world.victims())) == ({"h100": form["pods"]}, 1, 2)


@pytest.mark.slow
@FORMS
@pytest.mark.parametrize(("owner_needs", "gets"), [(None, "t4"), ({"cpu": 65}, "t4"), ({}, "h100")])
def test_a_job_whose_own_type_is_protected_takes_another_unless_its_owner_waits(evicts, form, owner_needs, gets):
    world = borrowed(evicts, annotations={keys.MIN_RUNTIME: "1h"})

    world.add_job("b", **form)
    if owner_needs is not None:
        world.add_job("c", "t4", **owner_needs)
    world.wait()
    world.now += 3600
    world.wait()

    assert (world.pods_by_type("b"), world.placed("c")) == ({gets: form["pods"]}, gets == "h100")
    assert all(name.startswith("a") for name in world.victims())


def test_a_job_that_is_larger_than_its_share_of_each_type_still_reclaims(evicts):
    world = Mixed("proportion", evicts, GUIDE, h100=1, t4=1).teams(**LIMITED)
    world.submit("a", jobs=2)

    world.submit("b")

    assert (world.placed("b"), len(world.victims())) == (1, 1)


@pytest.mark.slow
def test_the_waiting_jobs_of_the_borrower_do_not_keep_a_gang_from_its_share(evicts):
    world = Mixed("capacity", evicts, GUIDE, h100=3, t4=3).teams("abc", deserved={H100: 8, T4: 8}, **LIMITED)
    for gpu_type in "h100", "t4":
        world.submit(f"a-gang-{gpu_type}", pods=2, on=[f"{gpu_type}-0", f"{gpu_type}-1"])
    for gpu_type in "h100", "t4":
        world.submit(f"a-{gpu_type}", gpu_type)

    world.submit("b", jobs=2)
    world.submit("c", pods=2)

    assert [world.pods_by_type(team).total() for team in "abc"] == [2, 2, 2]


@pytest.mark.slow
def test_a_gang_takes_its_part_of_each_type_if_a_third_team_waits_for_the_rest(evicts):
    world = Mixed("capacity", evicts, GUIDE, h100=2, t4=2).teams("a", **LIMITED)
    world.teams("bc", deserved={H100: 8, T4: 8}, **LIMITED)
    for gpu_type in "h100", "t4":
        world.submit(f"a-{gpu_type}", gpu_type, jobs=2)

    world.add_job("b", pods=2)
    world.add_job("c-fast", "h100")
    world.submit("c-slow", "t4")

    assert world.pods_by_type("b") == world.pods_by_type("c") == {"h100": 1, "t4": 1}
    assert len(world.victims()) == 4
