"""A job that is too large to reclaim is told its queue's share."""

import pytest

from tests.support.mixed_gpus import DEAD, GPU, GUIDE, H100, TREE, Mixed


@pytest.mark.slow
@pytest.mark.parametrize("plugin", ["proportion", "capacity", TREE])
@pytest.mark.parametrize(("resource", "units"), [(GPU, "GPUs"), (H100, "h100 GPUs")])
def test_it_names_a_share_that_an_outage_has_reduced_and_a_job_within_that_starts(plugin, resource, units):
    world = Mixed(plugin, conf=GUIDE, h100=2, t4=int(resource == H100)).teams("abc", deserved={resource: 8})
    world.add_node("h100", 9, **DEAD)
    for team in "ab":
        world.submit(team, "h100", gpus=1, jobs=8)

    world.submit("c", "h100")

    assert f"not ready; it cannot reclaim {units} " in world.why("c")
    facts = world.scheduler.diagnoser.diagnose(world.job("c")).notes[-1].facts
    assert facts == {"queue": "c", "units": units, "used": "0", "total": "8", "share": "5.33"}
    world.submit("c-small", "h100", gpus=2, priority_class="high")
    assert (world.placed("c"), world.placed("c-small")) == (0, 1)


@pytest.mark.parametrize(("evicts", "holder"), [("", "b"), ("reclaim,", "a")], ids=["reclaim is off", "one queue"])
def test_it_is_silent_where_a_larger_share_would_not_help(evicts, holder):
    world = Mixed(evicts=evicts, h100=1).teams()
    world.submit(holder)

    world.submit("a-next")

    assert "no GPU is free" in world.why("a-next")
    assert "share" not in world.why("a-next")
