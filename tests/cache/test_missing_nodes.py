"""Which pods are charged although their node does not exist."""

import pytest

from tests.support.mixed_gpus import GPU, TREE, Mixed
from tests.support.plugins.fairshare_worlds import HOUR, fair, used
from vcsched.answers.questions.explain import explain
from vcsched.answers.questions.queues import queues
from vcsched.answers.trials.when import when


def pin(gang, node, **status):
    for pod in gang.pods:
        pod["spec"]["nodeName"] = node
        pod["status"] = {"phase": "Pending", **status}


def after_an_hour(world):
    """Return the GPUs that the default queue uses, and whether fairshare has charged any."""
    world.session()
    world.now += HOUR
    world.session()
    return queues(world.cache, world.scheduler, {}).queues[0].used, used(world, "default") > 0


def test_a_pod_that_names_its_node_is_charged_only_once_that_exists():
    world = fair("proportion")
    pin(world.gang("early", requests={GPU: 1}), "late")
    assert after_an_hour(world) == ("0", False)
    answer = explain(world.cache, world.scheduler, {"kind": "podgroup", "key": "default/early"})
    assert answer.trouble.sentence == "pod early-0 has the nodeName late, and the scheduler knows no such node"
    estimate = when(world.cache, world.scheduler, {"key": "default/early"})
    assert (estimate.started, estimate.why.sentence) == (False, answer.trouble.sentence)

    world.node("late", cpu=4, resources={GPU: 1})

    assert after_an_hour(world) == ("1", True)


@pytest.mark.parametrize(
    "status",
    [
        {"phase": "Running"},
        {"startTime": "2027-01-01T00:00:00Z"},
        {"conditions": [{"type": "PodScheduled", "status": "True"}]},
    ],
)
def test_a_pod_of_a_deleted_node_stays_charged_over_a_restart(status):
    world = fair("proportion")
    node = world.node("lost", cpu=4, resources={GPU: 1})
    pin(world.gang("job", requests={GPU: 1}), "lost", **status)
    world.session()

    world.delete(node)
    assert after_an_hour(world) == ("1", True)
    world.remove("Node", "lost")
    world.restart()
    assert after_an_hour(world) == ("1", True)


@pytest.mark.slow
@pytest.mark.parametrize("gpus", [16, 1000])
@pytest.mark.parametrize("plugin", ["proportion", TREE])
def test_a_pod_on_no_node_spends_neither_the_share_nor_the_capability_of_others(plugin, gpus):
    world = Mixed(plugin, h100=2).teams("p", capability={GPU: 16}, deserved={GPU: 16})
    world.teams("ab", parent="p", deserved={GPU: 8}).teams("c", parent="p")
    pin(world.add_job("c", gpus=gpus), "nowhere")
    world.wait()

    for name in "ab":
        world.submit(name, pods=16, min_member=1, gpus=1)

    assert (world.placed("a"), world.placed("b")) == (8, 8)


def test_neither_the_minimum_nor_the_number_of_such_pods_fills_a_parent():
    world = Mixed(TREE, h100=2).teams("p", capability={GPU: 16, "pods": 2}).teams("ac", parent="p")
    pin(world.add_job("c", pods=2, min_resources={GPU: 16}), "nowhere")
    world.wait()

    world.submit("a", pods=2, min_resources={GPU: 16})

    assert (world.job("c").phase, world.placed("a")) == ("Running", 2)


def test_a_pod_on_a_node_that_the_scheduler_does_not_see_is_charged_once_its_kubelet_takes_it():
    world = fair("proportion")
    node, gang = world.node("unseen", cpu=4, resources={GPU: 1}), world.gang("job", requests={GPU: 1})
    pin(gang, "unseen")
    world.session()
    world.delete(node)
    assert after_an_hour(world)[0] == "0"

    pin(gang, "unseen", startTime="2027-01-01T00:00:00Z")
    world.upsert(gang.pods)

    assert after_an_hour(world) == ("1", True)
