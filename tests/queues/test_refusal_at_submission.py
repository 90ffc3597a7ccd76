"""`submit` refuses a job that the capabilities over its queue could never hold."""

import pytest

from tests.queues.layouts import FLAT, IN_ALL_LAYOUTS, OWN, limited
from tests.support.mixed_gpus import GPU, H100, T4
from vcsched.answers.trials.never import never


@IN_ALL_LAYOUTS
@pytest.mark.parametrize(
    ("capability", "gpu_types"),
    [({GPU: 8}, ""), ({GPU: 0}, ""), ({"pods": 1}, ""), ({H100: 8}, "h100"), ({H100: 8, T4: 4}, "")],
    ids=["gpus", "no gpus", "pods", "one type", "all types"],
)
def test_a_gang_is_refused_exactly_if_it_would_never_start(layout, capability, gpu_types):
    world = limited(layout, capability, h100=2, t4=2)
    world.session()
    world.add_job("a-gang", gpu_types, pods=2)
    world.sync()

    obstacle = never(world.scheduler, world.job("a-gang"))
    world.wait()

    assert (bool(obstacle), world.placed("a-gang")) == ((False, 2) if layout == FLAT else (True, 0))
    assert layout == FLAT or obstacle.startswith("queue a " if layout == OWN else "queue p (above a) ")


@IN_ALL_LAYOUTS
def test_a_gang_that_fits_once_others_have_ended_is_accepted(layout):
    world = limited(layout, {GPU: 16, "pods": 2}, h100=2)
    world.submit("a-first", pods=2)
    world.submit("a-gang", pods=2)

    assert (never(world.scheduler, world.job("a-gang")), world.placed("a-gang")) == ("", 0)


@IN_ALL_LAYOUTS
def test_a_job_in_a_parent_queue_is_refused_if_the_hierarchy_is_on(layout):
    world = limited(layout, {GPU: 16}, h100=1)

    world.submit("p-job")

    is_refused = bool(never(world.scheduler, world.job("p-job")))
    assert (is_refused, world.placed("p-job")) == ((False, 1) if layout == FLAT else (True, 0))
