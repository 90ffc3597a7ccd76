"""No edit takes started pods into a queue that excludes them, or out of every queue.

The namespace `default` owns the queue `ours`, and the namespace `speech` the queue `theirs`.
"""

from pathlib import Path

import pytest

from tests.support.cache.tenants import own
from tests.support.harness import start_pod
from tests.support.plugins.configuring import conf, entry
from tests.support.policies.allowed_namespaces import ACTIONS, IGNORING, allow
from tests.support.policies.queue_moves import (
    ESCAPES,
    FLAT,
    GANG,
    LOSSES,
    MOVES,
    RESTARTS,
    cpus,
    edit,
    owner_annotation,
    podgroup_spec,
    run_gang,
    settle,
    teams,
)
from tests.support.workloads.operators import QUEUE, everything, samples
from vcsched.answers.questions.explain import explain
from vcsched.cli.replay.sources import read
from vcsched.kube.keys import GROUP_NAME
from vcsched.reporting.dump.dump import dump_json

TREE = conf([GANG], ["predicates", entry("capacity", enableHierarchy=True)], actions=ACTIONS)


# Each of these starts two pods of one CPU in `ours`, and then names another queue for them.


# These leave the pods without a PodGroup.


@pytest.mark.slow
@RESTARTS
@ESCAPES
def test_a_mover_stays_within_its_capability_and_leaves_the_owner_its_own(move, queue, restarts):
    world = teams(capability={"cpu": 2})
    move(world, queue)
    world.gang("second", cpu=1, queue="ours")
    world.gang("owner", cpu=2, queue="theirs", namespace="speech")
    settle(world, restarts=restarts)
    assert (world.bound("second"), world.bound("owner", "speech"), world.evicted()) == (0, 1, [])
    assert cpus(world) == {"ours": 2, "theirs": 2}


@pytest.mark.slow
@RESTARTS
@ESCAPES
def test_a_mover_can_be_reclaimed(move, queue, restarts):
    world = teams(cpu=2)
    move(world, queue)
    world.gang("owner", cpu=1, queue="theirs", namespace="speech")
    settle(world, restarts=restarts)
    for key in world.evicted():
        world.delete(world.made[key.removeprefix("default/")])
    world.session()
    assert world.bound("owner", "speech") == 1


@RESTARTS
def test_a_move_does_not_make_the_owner_a_borrower(restarts):
    world = teams(cpu=4)
    world.gang("owner", cpu=2, queue="theirs", namespace="speech")
    owner_annotation(world, "theirs")
    world.gang("second", cpu=2, queue="ours")
    settle(world, restarts=restarts)
    world.now += 86_400
    world.session(2)
    assert (world.evicted(), cpus(world)) == ([], {"ours": 2, "theirs": 2})


@RESTARTS
@pytest.mark.parametrize("move", MOVES)
def test_an_allowed_move_works_and_outlasts_a_narrowed_list(move, restarts):
    world = teams()
    allow(world, "speech", "default", queue="theirs")
    move(world, "theirs")
    settle(world, restarts=restarts)
    assert cpus(world) == {"theirs": 2}
    edit(world, [world.get("Queue", "theirs")], "spec", allowedNamespaces=["speech"])
    settle(world, restarts=restarts)
    assert (cpus(world), world.evicted(), world.events("QueueDenied")) == ({"theirs": 2}, [], [])


@pytest.mark.slow
@pytest.mark.parametrize("kind", samples())
def test_no_kind_of_workload_moves(kind):
    world, objects = teams(cpu=64), everything(samples()[kind][0])
    world.queue("team")
    settle(world, *objects)
    before = cpus(world)
    edit(world, objects, **{QUEUE: "theirs"})
    settle(world, restarts=True)
    assert (cpus(world), world.gang_of().named_queue) == (before, "theirs")


def test_a_mover_is_told_why_once_and_grows_again_when_it_is_moved_back():
    world = teams()
    podgroup_spec(world, "theirs")
    world.pod("more", cpu=1, annotations={GROUP_NAME: "first"})
    settle(world)
    [event] = world.events("QueueDenied")
    assert (event.about.name, event.message, world.bound("first")) == ("first", world.why("first"), 2)
    assert event.message == (
        "namespace default may not use queue theirs; use another queue, or add the namespace to "
        "spec.allowedNamespaces of Queue theirs; its started pods count against queue ours"
    )
    edit(world, [world.get("PodGroup", "first", "default")], "spec", queue="ours")
    settle(world)
    assert world.bound("first") == 3


def test_explain_names_a_denied_move_while_all_pods_run():
    world = teams()
    owner_annotation(world, "theirs")
    settle(world)

    answer = explain(world.cache, world.scheduler, {"kind": "job", "key": "default/first", "owner": "Job"})

    assert (answer.state, answer.why.stage) == ("Running", "queue denied")
    assert answer.why.sentence.endswith("its started pods count against queue ours")


def test_a_job_does_not_move_while_its_binds_are_on_their_way():
    world = teams()
    world.gang("first", cpu=1, queue="ours")
    world.session()
    edit(world, [world.get("PodGroup", "first", "default")], "spec", queue="theirs")
    world.session()
    assert (cpus(world), world.charges()) == ({"ours": 1}, [])


@RESTARTS
@pytest.mark.parametrize("queue", ["child", "lab", "root", "closed", "namespace/stolen", "speech/own"])
def test_a_job_moves_to_no_queue_of_a_tree_in_which_it_could_not_start(queue, restarts):
    world = teams(TREE)
    world.queue("child", parent="theirs")
    world.queue("lab")
    world.get("Queue", "ours")["spec"]["parent"] = "lab"
    world.queue("closed")["status"] = {"state": "Closed"}
    own(world, "stolen", "cluster/theirs", "default")
    own(world, "own", "cluster/theirs", "speech")
    podgroup_spec(world, queue)
    settle(world, restarts=restarts)
    assert (cpus(world), len(world.events("QueueDenied"))) == ({"ours": 2}, 1)


@pytest.mark.parametrize("is_deleted", [False, True], ids=["other parent", "deleted"])
def test_a_job_whose_namespace_queue_is_taken_away_counts_against_the_default_of_its_namespace(is_deleted):
    world = teams(TREE, capability={"cpu": 2})
    edit(world, [world.get("Namespace", "default")], **{QUEUE: "ours"})
    queue = own(world, "mine", "cluster/ours", "default")
    own(world, "next", "cluster/ours", "default")
    run_gang(world, "namespace/mine")
    if is_deleted:
        world.delete(queue)
    else:
        edit(world, [queue], "spec", parent="cluster/theirs")
    world.gang("second", cpu=1, queue="namespace/next")
    settle(world, restarts=not is_deleted)
    assert cpus(world) == {"ours": 2}


def test_a_job_moves_once_its_queue_is_created():
    world = teams()
    podgroup_spec(world, "new")
    settle(world)
    world.queue("new")
    settle(world)
    assert cpus(world) == {"new": 2}


@RESTARTS
@pytest.mark.parametrize(
    ("home", "users_of_default", "charged"),
    [("ours", [], {"ours": 1}), ("theirs", [], {"default": 1}), ("", ["speech"], {})],
)
def test_a_pod_created_on_a_node_counts_against_a_default_that_allows_it(home, users_of_default, charged, restarts):
    world = teams()
    edit(world, [world.get("Namespace", "default")], **{QUEUE: home})
    allow(world, *users_of_default, queue="default")
    start_pod(world.pod("placed", cpu=1, annotations={QUEUE: "theirs"}), "n", world.now)
    settle(world, restarts=restarts)
    assert cpus(world) == charged


def test_jobs_stay_when_a_queue_gets_the_first_list_but_no_pod_gets_in_by_joining_them():
    world = teams(has_lists=False)
    world.running("old", on="n", pods=1, cpu=1, queue="theirs")
    pod = world.pod("new", cpu=1, annotations={QUEUE: "ours"})
    settle(world)
    allow(world, "speech", queue="theirs")
    world.confirm_charges()
    settle(world, restarts=True)
    assert cpus(world) == {"ours": 1, "theirs": 1}
    edit(world, [pod], **{GROUP_NAME: "old"})
    settle(world)
    assert cpus(world) == {"ours": 2}


def test_a_denied_job_completes():
    world = teams()
    podgroup_spec(world, "theirs")
    settle(world)
    for pod in world.made.values():
        pod["status"]["phase"] = "Succeeded"
    settle(world, *world.made.values())
    assert world.job("first").phase == "Completed"


def test_the_queue_is_written_once_for_each_pod_and_again_after_a_failure():
    world = teams()
    world.running("first", on="n", pods=1, cpu=1, queue="ours")
    world.session(3)
    assert len(world.charges()) == 1
    world.reply(ok=False, status=500)
    settle(world)
    settle(world, restarts=True)
    assert len(world.charges()) == 2


def test_the_queue_is_written_again_if_a_node_agent_drops_it():
    world = teams()
    pod = world.pod("first", cpu=1, annotations={QUEUE: "ours"})
    pod["spec"]["nodeName"] = "n"
    settle(world)
    world.reply()
    settle(world, pod | {"status": {"phase": "Running"}})
    assert len(world.charges()) == 2


@pytest.mark.parametrize(("configuration", "has_lists"), [(FLAT, False), (IGNORING, True)], ids=["none", "ignored"])
@pytest.mark.parametrize(("queue", "charged"), [("theirs", {"theirs": 2}), ("absent", {})])
def test_without_lists_every_move_works_and_nothing_is_written(configuration, has_lists, queue, charged):
    world = teams(configuration, has_lists=has_lists)
    podgroup_spec(world, queue)
    settle(world)
    assert (cpus(world), world.charges()) == (charged, [])


@pytest.mark.parametrize("lose", LOSSES)
def test_pods_without_a_podgroup_leave_their_queue_with_the_last_list_and_replay_alike(lose, tmp_path):
    world = teams()
    lose(world, "absent")
    settle(world, restarts=True)
    dumped = read(Path(dump_json(world.cache, tmp_path)), None)
    allow(world, queue="ours")
    allow(world, queue="theirs")
    assert cpus(world) == {}
    assert dumped.arrivals == read(Path(dump_json(world.cache, tmp_path)), None).arrivals != []
