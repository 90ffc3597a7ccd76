"""What autoscalers and users are told about pending jobs is right as a whole, and follows changes of state."""

from collections import Counter

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.situations.loading import conf_of, load
from vcsched.answers.questions.podgroup import podgroup

BEYOND = "nodes-asked-beyond-capability"
NO_POOL = {"cpu": 4, "node_selector": {"pool": "work"}, "min_resources": None}


def reasons(world):
    """How many pods without a node have each reason."""
    pods = [pod for pod in world.of("Pod") if not pod["spec"].get("nodeName")]
    return Counter(condition["reason"] for pod in pods for condition in pod["status"].get("conditions", ()))


def conditions(world, name):
    return {each["type"]: each["status"] for each in world.get("PodGroup", name)["status"]["conditions"]}


def test_all_pods_of_a_gang_that_fits_in_part_ask_for_nodes():
    world = load("gang-fits-in-part-autoscaler")

    world.play(2)

    assert reasons(world) == {"Unschedulable": 4}


def test_so_do_those_of_a_gang_whose_driver_fits_and_whose_workers_have_no_pool():
    world = LiveWorld(conf_of(BEYOND))
    world.nodes(1, cpu=16)
    world.gang("job", min_member=3, min_resources=None, cpu=1)
    for name in ("job-1", "job-2"):
        world.pod(name, gang="job", cpu=4, node_selector={"pool": "work"})

    world.play(2)

    assert reasons(world) == {"Unschedulable": 3}


def test_no_more_pods_ask_for_nodes_than_their_queue_could_hold():
    world = load(BEYOND)

    world.play(2)

    assert reasons(world) == {"Unschedulable": 1, "QueueLimit": 2}
    written = len(world.writes)
    world.play(3)
    assert len(world.writes) == written


@pytest.mark.limit
def test_more_pods_ask_for_nodes_when_the_capability_is_raised():
    world = load(BEYOND)
    world.play(2)

    queue = world.get("Queue", "q")
    queue["spec"]["capability"]["cpu"] = "9"
    world.show(queue)
    world.play(2)

    assert reasons(world) == {"Unschedulable": 2, "QueueLimit": 1}


@pytest.mark.limit
def test_the_jobs_of_a_queue_share_its_capability_and_follow_its_use():
    world = LiveWorld(conf_of(BEYOND))
    world.nodes(1, cpu=16)
    world.queue("q")["spec"]["capability"] = {"cpu": "8"}
    for number in range(4):
        world.gang(f"job-{number}", queue="q", **NO_POOL)
    world.play(2)
    assert reasons(world) == {"Unschedulable": 2, "QueueLimit": 2}

    world.gang("local", queue="q", cpu=4)
    world.play(2)
    assert reasons(world) == {"Unschedulable": 1, "QueueLimit": 3}

    world.finish("local-0")
    world.play(2)
    assert reasons(world) == {"Unschedulable": 2, "QueueLimit": 2}


def test_sibling_queues_share_the_capability_of_their_parent():
    world = LiveWorld(conf_of(BEYOND).replace("proportion", "capacity\n    enableHierarchy: true"))
    world.nodes(1, cpu=16)
    world.queue("root")
    world.queue("team")["spec"]["capability"] = {"cpu": "4"}
    for name in "ab":
        world.queue(name)["spec"]["parent"] = "team"
        world.gang(name, queue=name, **NO_POOL)

    world.play(2)

    assert reasons(world) == {"Unschedulable": 1, "QueueLimit": 1}


@pytest.mark.parametrize("minimum", [2, 3], ids=["no room", "pods missing"])
def test_scheduled_turns_false_within_seconds_when_the_minimum_is_raised(minimum):
    world = load("scheduled-stays-true")
    world.play(10)
    assert conditions(world, "g") == {"Scheduled": "True"}

    group = world.get("PodGroup", "g")
    group["spec"]["minMember"] = minimum
    world.show(group)
    world.play(7)

    assert conditions(world, "g") == {"Scheduled": "False", "Unschedulable": "True"}


def explained(world, name):
    why = podgroup(world.cache, world.scheduler, {"key": f"default/{name}"}).why
    return why and why.sentence


def test_explain_says_what_the_condition_says_while_a_deleted_pod_ends():
    world = load("explain-is-silent-while-a-pod-ends")
    world.get("Pod", "r-0")["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:30Z"

    world.play(3)

    assert explained(world, "b") == "1 of 1 pods are nominated; waiting for 1 pod to terminate and make room for them"
    assert world.get("PodGroup", "b")["status"]["conditions"][-1]["message"].endswith(explained(world, "b"))


def test_explain_has_the_reason_of_a_gang_that_waits_in_part_and_none_once_it_runs():
    world = LiveWorld(conf_of(BEYOND), leave_after=None, come_back=False)
    world.nodes(2, cpu=4)
    world.running("old", on="n-0", cpu=4)
    world.play()
    world.stop("old-0")
    world.gang("new", pods=2, cpu=4, min_resources=None)
    world.play(2)
    assert explained(world, "new").startswith("2 of 2 pods are nominated")

    world.vanish("old-0")
    world.play()

    assert (world.placed("new"), explained(world, "new")) == (2, None)
