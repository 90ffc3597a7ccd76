"""No edit takes started pods into a queue that excludes them, or out of every queue.

The namespace `default` owns the queue `ours`, and the namespace `speech` the queue `theirs`.
"""

from pathlib import Path

import pytest

from tests.cache.test_namespace_queues import own
from tests.cache.test_queue_access import ACTIONS, IGNORING, allow
from tests.harness import start_pod
from tests.plugins.configuring import conf, entry
from tests.workloads.conftest import WorkloadWorld
from tests.workloads.operators import QUEUE, everything, indexed, made, samples
from vcsched.answers.questions.explain import explain
from vcsched.cli.replay.sources import read
from vcsched.kube.keys import GROUP_MIN_MEMBER, GROUP_NAME, PLUGINS_GROUP
from vcsched.reporting.dump.dump import dump_json

GANG = entry("gang", enableReclaimable=False)
FLAT = conf(["priority", GANG], ["predicates", "proportion", "reservation"], actions=ACTIONS)
TREE = conf([GANG], ["predicates", entry("capacity", enableHierarchy=True)], actions=ACTIONS)
RESTARTS = pytest.mark.parametrize("restarts", [False, True], ids=["live", "restarted"])


def teams(configuration=FLAT, cpu=8, world=None, has_lists=True, **limits):
    world = WorkloadWorld(configuration) if world is None else world
    world.node("n", cpu=cpu)
    world.queue("root")
    for queue, namespace in (("ours", "default"), ("theirs", "speech")):
        world.queue(queue, **limits)["spec"]["allowedNamespaces"] = [namespace] if has_lists else []
    world.namespace("default")
    return world


def settle(world, *objects, restarts=False):
    world.sync()
    if restarts:
        world.restart()
    world.create(*objects)
    world.confirm_charges()


def edit(world, objects, part="annotations", **values):
    for obj in objects:
        (obj["spec"] if part == "spec" else obj["metadata"].setdefault(part, {})).update(values)
    world.upsert(objects)


def cpus(world):
    """The CPUs that count against each queue that has any."""
    state = world.cache.cluster_state
    return {name: used / 1000 for name, q in state.queues.items() if (used := state.queue_table.alloc[0, q.row])}


def run_job(world, **meta):
    objects = everything(made("batch/v1", "Job", "first", indexed(2), **meta))
    settle(world, *objects)
    return objects


def run_gang(world, queue="ours"):
    world.gang("first", pods=2, cpu=1, queue=queue)
    settle(world)
    return [world.get("PodGroup", "first", "default"), *world.made.values()]


# Each of these starts two pods of one CPU in `ours`, and then names another queue for them.


def owner_annotation(world, queue):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[:1], **{QUEUE: queue})


def owner_label(world, queue):
    edit(world, run_job(world, labels={QUEUE: "ours"})[:1], "labels", **{QUEUE: queue})


def pod_annotation(world, queue):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[1:2], **{QUEUE: queue})


def lone_pods(world, queue):
    pods = [world.pod(name, cpu=1, annotations={QUEUE: "ours"}) for name in "ab"]
    settle(world)
    edit(world, pods, **{QUEUE: queue})
    world.restart()  # only then is it read again


def namespace_default(world, queue):
    edit(world, [world.get("Namespace", "default")], **{QUEUE: "ours"})
    run_job(world)
    edit(world, [world.get("Namespace", "default")], **{QUEUE: queue})


def podgroup_spec(world, queue):
    edit(world, run_gang(world)[:1], "spec", queue=queue)


def other_podgroup(world, queue):
    pods = run_job(world, annotations={QUEUE: "ours"})[1:]
    world.gang("other", pods=0, min_member=1, min_resources=None, queue=queue)
    edit(world, pods, **{GROUP_NAME: "other"})


MOVES = [owner_annotation, owner_label, pod_annotation, lone_pods, namespace_default, podgroup_spec, other_podgroup]


# These leave the pods without a PodGroup.


def missing_podgroup(world, name):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[1:], **{GROUP_NAME: name})


def missing_group_of_another_api(world, name):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[1:], "labels", **{PLUGINS_GROUP: name})


def unreadable_owner(world, text):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[:1], **{GROUP_MIN_MEMBER: text})


def deleted_podgroup(world, name):
    group = made("scheduling.volcano.sh/v1beta1", "PodGroup", name, {"minMember": 2, "queue": "ours"})
    for pod in "ab":
        world.pod(pod, cpu=1, annotations={GROUP_NAME: name})
    settle(world, group)
    world.delete(group)


LOSSES = [missing_podgroup, missing_group_of_another_api, unreadable_owner, deleted_podgroup]
ESCAPES = pytest.mark.parametrize(
    ("move", "queue"), [*((move, "theirs") for move in MOVES), *((move, "absent") for move in MOVES + LOSSES)]
)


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
