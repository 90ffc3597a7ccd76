"""Hours are booked to the queue that the scheduler charges, and only for pods that were on a node."""

from functools import partial

import msgspec
import pytest

from tests.support.harness import start_pod
from tests.support.history.databases import SQLITE_ONLY
from tests.support.history.served import HOUR
from tests.support.history.world import HistoryWorld
from tests.support.policies.allowed_namespaces import allow
from tests.support.policies.queue_moves import (
    ESCAPES,
    MOVES,
    RESTARTS,
    cpus,
    deleted_podgroup,
    edit,
    missing_group_of_another_api,
    missing_podgroup,
    owner_annotation,
    pod_annotation,
    podgroup_spec,
    run_gang,
    run_job,
    settle,
    teams,
)
from tests.support.workloads.operators import QUEUE, made
from vcsched.answers.questions.queues import queues
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.listing import listing
from vcsched.client.past.records import _update
from vcsched.kube.keys import GROUP_NAME, SCHEDULING_API, TEAM
from vcsched.simulator.storage.registry import stamp_of

pytestmark = SQLITE_ONLY


@pytest.fixture
def world(engine, caplog):
    yield teams(world=HistoryWorld(engine))
    assert not [record for record in caplog.get_records("call") if record.exc_info]


def cpu_hours(world):
    return {row.key: row.cpu_hours for row in world.ask("usage").rows if row.cpu_hours}


@pytest.mark.slow
@RESTARTS
@ESCAPES
def test_a_denied_move_books_nothing_to_the_other_queue(world, move, queue, restarts):
    move(world, queue)
    settle(world)
    world.now += HOUR
    if restarts:
        world.restart_history()
    assert cpu_hours(world) == {"ours": 2}


@pytest.mark.slow
def test_a_history_that_begins_after_a_denied_move_knows_the_queue(world):
    world.tracker = None
    podgroup_spec(world, "theirs")
    world.now += HOUR
    world.restart_history()
    assert cpu_hours(world) == {"ours": 2}


@pytest.mark.slow
@pytest.mark.parametrize("move", MOVES)
def test_an_allowed_move_takes_the_later_hours_along_and_a_narrowed_list_leaves_them(world, move):
    allow(world, queue="theirs")
    move(world, "theirs")
    settle(world)
    allow(world, "speech", queue="theirs")
    world.now += HOUR
    world.restart_history()
    assert cpu_hours(world) == {"theirs": 2}


@pytest.fixture
def open_world(world):
    """No queue has `allowedNamespaces`."""
    allow(world, queue="ours")
    allow(world, queue="theirs")
    return world


def hours_after_one(world, restarts=False):
    settle(world)
    world.now += HOUR
    if restarts:
        world.restart_history()
    return cpu_hours(world)


def with_generated_podgroup(world, obj, pod):
    group = made(SCHEDULING_API, "PodGroup", f"podgroup-{obj['metadata']['uid']}", {"queue": "ours"})
    group["metadata"]["ownerReferences"] = pod["metadata"].get("ownerReferences", [])
    settle(world, group)
    edit(world, [pod], **{GROUP_NAME: group["metadata"]["name"]})
    return group


@pytest.mark.slow
@RESTARTS
@pytest.mark.parametrize(("named", "queue"), [("theirs", "theirs"), ("", "default")])
@pytest.mark.parametrize("move", MOVES)
def test_without_lists_the_hours_go_to_the_queue_that_the_scheduler_charges(open_world, move, named, queue, restarts):
    move(open_world, named)
    queue = "ours" if move is pod_annotation and not named else queue  # its owner still names that
    assert hours_after_one(open_world, restarts) == cpus(open_world) == {queue: 2}


@RESTARTS
@pytest.mark.parametrize("is_granted", [False, True], ids=["label", "grant"])
def test_without_lists_a_team_cannot_move_its_hours_to_an_open_queue(engine, monkeypatch, is_granted, restarts):
    monkeypatch.setattr(HistoryWorld, "team_namespaces", ("default",) * is_granted)
    world = teams(world=HistoryWorld(engine), has_lists=False)
    namespace = world.get("Namespace", "default")
    edit(world, [namespace], "labels", **({} if is_granted else {TEAM: "ours"}))
    edit(world, [namespace], **{QUEUE: "ours"})

    owner_annotation(world, "theirs")

    assert hours_after_one(world, restarts) == cpus(world) == {"ours": 2}


def test_a_move_during_a_gap_counts_from_the_end_of_the_gap(open_world):
    obj, *_ = run_job(open_world, annotations={QUEUE: "ours"})
    open_world.tracker = None
    edit(open_world, [obj], **{QUEUE: "theirs"})
    assert hours_after_one(open_world, restarts=True) == {"ours": 2}
    assert hours_after_one(open_world) == {"ours": 2, "theirs": 2}


@pytest.mark.slow
def test_a_denied_move_takes_effect_when_the_last_list_is_removed(world):
    allow(world, queue="ours")
    owner_annotation(world, "theirs")
    settle(world)
    allow(world, queue="theirs")
    assert hours_after_one(world) == cpus(world) == {"theirs": 2}


@pytest.mark.slow
@RESTARTS
def test_an_edit_of_a_generated_podgroup_moves_a_lone_pod_but_no_derived_gang(open_world, restarts):
    obj, pod, _ = run_job(open_world, annotations={QUEUE: "ours"})
    lone = open_world.pod("lone", cpu=1, annotations={QUEUE: "ours"})
    groups = [with_generated_podgroup(open_world, obj, pod), with_generated_podgroup(open_world, lone, lone)]
    edit(open_world, groups, "spec", queue="theirs")
    assert hours_after_one(open_world, restarts) == cpus(open_world) == {"ours": 2, "theirs": 1}


def deleted_owner(world, _):
    world.delete(run_job(world, annotations={QUEUE: "ours"})[0])


@pytest.mark.slow
@RESTARTS
@pytest.mark.parametrize("lose", [deleted_owner, deleted_podgroup, missing_podgroup, missing_group_of_another_api])
def test_a_job_that_loses_what_named_its_queue_keeps_its_hours_there(open_world, lose, restarts):
    lose(open_world, "absent")
    edit(open_world, [open_world.get("Namespace", "default")], **{QUEUE: "theirs"})
    assert hours_after_one(open_world, restarts) == {"ours": 2}


@pytest.mark.slow
@RESTARTS
def test_a_new_default_of_the_namespace_leaves_the_hours_of_ended_pods(open_world, restarts):
    _, *pods = run_job(open_world)
    open_world.now += HOUR
    for pod in pods:
        open_world.exit(pod)
    edit(open_world, [open_world.get("Namespace", "default")], **{QUEUE: "theirs"})
    assert hours_after_one(open_world, restarts) == {"default": 2}


@pytest.mark.slow
@pytest.mark.parametrize(("has_lists", "queue"), [(False, "theirs"), (True, "ours")])
def test_without_lists_a_running_job_moves_with_its_generated_podgroup(engine, has_lists, queue):
    world = teams(world=HistoryWorld(engine), has_lists=has_lists)
    obj, pod, _ = run_job(world, annotations={QUEUE: "ours"})
    group = with_generated_podgroup(world, obj, pod)

    edit(world, [obj], **{QUEUE: "theirs"})
    edit(world, [group], "spec", queue="theirs")
    world.now += HOUR
    world.restart_history()

    assert cpu_hours(world) == {queue: 2}


@pytest.mark.slow
def test_neither_an_older_pod_nor_a_later_edit_changes_the_queue_of_an_ended_job(world):
    group, early, late = run_gang(world)
    world.exit(early)
    edit(world, [group], "spec", queue="default")
    settle(world)
    world.now += HOUR
    world.exit(late)
    world.delete(late, early)
    edit(world, [group], "spec", queue="theirs")
    world.restart_history()
    assert cpu_hours(world) == {"default": 1}


@pytest.mark.slow
@pytest.mark.parametrize("has_ended", [False, True])
@pytest.mark.parametrize(("users_of_default", "queue"), [([], "default"), (["speech"], "")])
def test_a_pod_created_on_a_node_books_nothing_to_a_queue_that_excludes_it(world, has_ended, users_of_default, queue):
    allow(world, *users_of_default, queue="default")
    start_pod(pod := world.pod("placed", cpu=1, annotations={QUEUE: "theirs"}), "n", world.now)
    world.sync()
    world.now += HOUR
    if has_ended:
        world.exit(pod)
    settle(world)
    assert cpu_hours(world) == {queue: 1}


@pytest.mark.parametrize("node", ["nowhere", "n"])
def test_a_pod_that_no_kubelet_takes_books_no_hours(world, node):
    pod = world.pod("ghost", cpu=1000, annotations={QUEUE: "theirs"})
    pod["spec"]["nodeName"] = node
    settle(world)
    world.now += HOUR
    assert (cpu_hours(world), world.only_job().state) == ({}, "Pending")
    world.set_status(pod, phase="Failed")  # by the garbage collector of pods
    assert cpu_hours(world) == {}


def test_a_queue_that_is_recorded_late_does_not_prolong_a_pod_that_the_kubelet_refused(world):
    world.tracker = None
    pod = world.pod("refused", cpu=1000, annotations={QUEUE: "theirs"})
    pod["spec"]["nodeName"] = "n"
    pod["status"] = {"phase": "Failed", "reason": "OutOfcpu", "startTime": stamp_of(world.now)}
    world.now += HOUR
    settle(world)
    world.restart_history()
    assert (cpu_hours(world), world.only_job().queue) == ({}, "default")


@pytest.mark.slow
@pytest.mark.parametrize("move", [owner_annotation, podgroup_spec])
def test_a_denied_job_that_has_lost_its_pods_waits_for_the_same_queue_in_every_list(world, move):
    move(world, "theirs")
    settle(world)
    world.now += HOUR
    world.delete(*world.made.values())
    settle(world)

    live = Branch(partial(listing, world.cache, world.scheduler, {})).answer(60.0)["jobs"]
    recorded = msgspec.to_builtins(world.ask("jobs").jobs)

    assert not _update(recorded, live)
    assert [(job["queue"], job["state"]) for job in live + recorded] == [("theirs", "Pending")] * 2
    shares = queues(world.cache, world.scheduler, {}).queues
    assert {each.name: (each.jobs, each.waits) for each in shares if each.jobs or each.waits} == {"theirs": (1, 1)}
    assert cpu_hours(world) == {"ours": 2}
