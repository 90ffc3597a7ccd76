"""`plan` answers an administrator's questions: a drain, more nodes, another share."""

import pytest

from tests.support.answers.plans import ask
from tests.support.harness import SessionWorld
from vcsched.answers.trials.branch import UnusableError
from vcsched.cli.shipped import sharing_configuration
from vcsched.kube.keys import NVIDIA_GPU as GPU

pytestmark = pytest.mark.slow


@pytest.fixture
def world():
    """Three nodes of 8 GPUs, which two gangs of `vision` and one of `speech` fill. A third of `vision` waits."""
    made = SessionWorld(sharing_configuration())
    made.nodes(3, cpu=8, resources={GPU: 8})
    for queue in "vision", "speech":
        made.queue(queue)
    for name, queue, node in ("a", "vision", "n-0"), ("b", "vision", "n-1"), ("c", "speech", "n-2"):
        for pod in made.running(name, on=node, pods=2, cpu=1, requests={GPU: 4}, queue=queue).pods:
            owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": name, "controller": True}
            pod["metadata"]["ownerReferences"] = [owner]
    made.gang("next", pods=2, cpu=1, requests={GPU: 4}, queue="vision")
    made.session()
    assert made.evicted() == []
    return made


def gpus(pairs):
    return {queue: tuple(each.get(GPU, "0") for each in pair) for queue, pair in pairs.items() if queue != "root"}


def test_more_nodes_start_the_waiting_job_and_raise_its_queue_s_share(world):
    told = ask(world, add="n-0=1")

    assert (told["starts"], told["waits"], told["interrupts"]) == (["default/next"], [], [])
    assert gpus(told["queues"]) == gpus(told["shares"]) == {"vision": ("16", "24")}


def test_a_drain_names_the_job_that_is_interrupted_and_then_waits(world):
    told = ask(world, drain="n-0")

    assert (told["interrupts"], told["waits"], told["starts"]) == ([["default/a", 2]], ["default/a"], [])
    assert gpus(told["queues"]) == gpus(told["shares"]) == {"vision": ("16", "8")}


def test_a_drained_job_within_its_share_interrupts_a_borrower_in_turn(world):
    told = ask(world, drain="node/n-2")

    (borrower,) = told["waits"]
    assert told["interrupts"] == [[borrower, 2], ["default/c", 2]]


def test_a_job_moves_to_the_nodes_that_replace_its_own(world):
    told = ask(world, drain=" n-0, n-0", add="n-0 = 2")

    assert (told["interrupts"], told["waits"], told["starts"]) == ([["default/a", 2]], [], ["default/next"])


def test_the_copies_of_a_cordoned_node_take_pods(world):
    node = world.get("Node", "n-0")
    node["spec"] = {
        "unschedulable": True,
        "taints": [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}],
    }
    world.upsert([node])

    assert ask(world, add="n-0")["starts"] == ["default/next"]


def test_a_queue_that_loses_everything_is_listed_with_its_evicted_job(world):
    told = ask(world, share=f"vision.guarantee.{GPU}=32")

    assert gpus(told["queues"]) == {"speech": ("8", "0"), "vision": ("16", "24")}
    assert (told["interrupts"], told["waits"], len(told["warnings"])) == ([["default/c", 2]], ["default/c"], 1)
    assert ask(world, share=f"vision.guarantee.{GPU}=24")["warnings"] == []


def test_jobs_of_a_hidden_namespace_are_not_named(world):
    assert "default/" not in str(ask(world, drain="n-0", add="n-1=2", hidden={"default"}))


@pytest.mark.parametrize("text", ["vision.weight=3", " vision.weight = 3 ", "a.b.weight=3"])
def test_a_share_is_read_as_people_type_it(world, text):
    world.queue("a.b")
    world.session()

    assert ask(world, share=text)["command"].split()[3:] == [text.strip().split(".weight")[0], "--weight", "3"]


@pytest.mark.parametrize(
    ("args", "named"),
    [
        *[({"share": text}, "QUEUE.weight=NUMBER") for text in ("", "vision.weight", "vision.weight=3=4", "vision=3")],
        ({"share": "vision.capability=3"}, "RESOURCE"),
        ({"share": "vison.weight=3"}, "vision"),
        ({"drain": "n-0,n-9"}, "no node n-9"),
        ({"add": "n-9=1"}, "no node n-9"),
        *[({"add": text}, "NODE=COUNT") for text in ("n-0=0", "n-0=-1", "n-0=many", "=4")],
        ({"add": "n-0=3000,n-1=3000"}, "5,000"),
        ({"drain": " ", "add": ""}, "name a node"),
        ({"manifest": "\n"}, "empty"),
    ],
)
def test_what_cannot_be_tried_is_refused_with_its_cause(world, args, named):
    with pytest.raises(UnusableError, match=named):
        ask(world, **args)


def test_a_node_with_dra_devices_is_not_copied_without_them(world):
    world.device_class()
    world.devices("n-0", 2)
    world.session()

    with pytest.raises(UnusableError, match="DRA"):
        ask(world, add="n-0=1")
