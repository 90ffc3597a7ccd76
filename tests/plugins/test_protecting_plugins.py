"""Disruption budgets and cooldown times hold wherever their plugins are added to the chart's configuration."""

import pytest

from tests.support.mixed_gpus import GUIDE, Mixed
from vcsched.kube import keys

pytestmark = pytest.mark.slow

ACTIONS = pytest.mark.parametrize("action", ["preempt", "reclaim", "gangpreempt", "gangreclaim"])
TIERS = pytest.mark.parametrize("after", ["conformance", "nodeorder"])
APP = {"app": "x"}


def with_plugin(name, after, action, **types):
    conf = GUIDE.replace(f"- name: {after}", f"- name: {after}\n  - name: {name}")
    return Mixed("proportion", f"{action},", conf, **types)


def contest(world, action, **options):
    """Fill two nodes, submit a job that needs two evictions, and return its name."""
    name = "b" if "reclaim" in action else "a-urgent"
    world.teams().submit("a", gpus=4, jobs=4, **options)
    for pod in world.of("Pod"):
        scheduled = {"type": "PodScheduled", "status": "True", "lastTransitionTime": pod["status"]["startTime"]}
        pod["status"]["conditions"] = [scheduled]
        world.show(pod)
    world.submit(name, priority_class="high")
    return name


@ACTIONS
@TIERS
@pytest.mark.parametrize("allowed", [0, 1, 2])
def test_evictions_keep_within_a_budget(action, after, allowed):
    world = with_plugin("pdb", after, action, h100=2)
    world.disruption_budget("all", APP, allowed=allowed)

    name = contest(world, action, labels=APP)

    assert (world.placed(name), len(world.victims())) == ((1, 2) if allowed == 2 else (0, 0))


@ACTIONS
@TIERS
def test_evictions_wait_for_a_cooldown(action, after):
    world = with_plugin("cdp", after, action, h100=2)

    name = contest(world, action, labels={keys.COOLDOWN_TIME: "1h"})
    assert not world.victims()

    world.now += 3600
    world.wait()
    assert (world.placed(name), len(world.victims())) == (1, 2)


@TIERS
def test_a_budget_beyond_its_queues_share_leaves_whole_nodes_to_the_owners(after):
    world = with_plugin("pdb", after, "reclaim", h100=3)
    world.teams("abc", annotations={keys.PROTECTION_LIMIT: "1h"})
    world.disruption_budget("all", APP, allowed=0)
    for number in range(6):
        world.submit(f"a{number}", gpus=4, labels=APP, on=[f"h100-{number % 3}"])

    world.submit("b")
    world.submit("c")

    assert (world.placed("b"), world.placed("c"), world.placed("a0"), world.placed("a3")) == (1, 1, 1, 1)
