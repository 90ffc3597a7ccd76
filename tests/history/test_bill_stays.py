"""Recorded hours stay with the queue, the labels and the tenant under which they ran."""

# ruff: noqa: F811

import pytest
from sqlalchemy import func, select

from tests.history.gpus import GPU, with_gpus
from tests.support.growth.ended_jobs import (
    finished,
    job,
    site,  # noqa: F401
    started,
)
from tests.support.history.databases import NOW, SQLITE_ONLY, ask
from tests.support.history.served import add_job, add_readings, sample
from tests.support.history.world import HistoryWorld
from tests.support.policies.queue_moves import edit, run_job, settle, teams
from tests.support.workloads.operators import QUEUE, indexed, made, pod, template
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import VOLCANO
from vcsched.history.records import OPEN, Batch, Booking
from vcsched.history.store import tables
from vcsched.history.store.query import QueryError
from vcsched.history.store.writes import expire, write
from vcsched.model.job_names import ANOTHER_JOB

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("by", "key", "change"),
    [
        ("queue", "team", {"annotations": {QUEUE: "other"}}),
        ("label:project", "ours", {"labels": {"project": "theirs"}}),
    ],
)
def test_an_edit_of_a_running_job_moves_no_past_hours(site, by, key, change):
    def hours():
        return sum(row.gpu_hours for row in ask(site.engine, "usage", now=site.clock.now, by=by).rows if row.key == key)

    site.api.set_status(site.api.get("v1", "Node", "n0"), allocatable={GPU: "1"}, capacity={GPU: "1"})
    site.api.create(manifests.api_object(VOLCANO, "Queue", {"name": "other"}, spec={"weight": 1}))
    spec, meta = {"template": {"spec": with_gpus()["spec"]}}, {"annotations": {QUEUE: "team"}}
    objects = started(site, made("batch/v1", "Job", "train", spec, labels={"project": "ours"}, **meta))
    site.run(HOUR)
    assert hours() >= 1

    site.api.patch(objects[0], {"metadata": change})
    site.run(1, 1, MINUTE)
    site.finish(objects)
    site.run(1, MINUTE)

    assert hours() >= 1


def test_a_recreated_namespace_sees_no_job_of_its_predecessor(site):
    def seen():
        return [each.name for each in ask(site.engine, "jobs", ["speech"], site.clock.now).jobs]

    namespace = site.api.create(manifests.namespace("speech"))
    objects = finished(site, job("secret-model", namespace="speech"))
    assert seen() == ["secret-model"]
    for obj in *objects, namespace:
        site.api.delete(obj)
    site.run(1, MINUTE)

    site.api.create(manifests.namespace("speech"))
    site.run(1, MINUTE)

    assert seen() == []
    site.restart()
    finished(site, job("own", namespace="speech"))
    assert seen() == ["own"]


def sums(answer):
    return {row.key: (row.jobs, row.gpu_hours, row.lost_gpu_hours, row.evictions) for row in answer.rows}


@pytest.fixture
def moved(engine):
    """The sample, in which vision/train leaves the queue `first` half an hour after its restart."""
    batch = add_readings(sample(NOW), NOW)
    train = next(each for each in batch.jobs.values() if each.name == "train")
    at = train.booked_since = train.resumed + HOUR / 2
    batch.bookings[train.uid, 0] = Booking(job=train.uid, since=0, until=at, queue="first", labels={"phase": "1"})
    batch.bookings[train.uid, at] = Booking(job=train.uid, since=at, until=OPEN, queue="vision", labels={})
    write(engine, batch)
    return engine


def test_each_figure_of_a_moved_job_counts_once_and_where_it_arose(moved):
    answer = ask(moved, "usage", namespace="vision", step=HOUR)

    assert sums(answer) == {"first": (1, 12, 8, 1), "vision": (1, 13, 0, 0)}
    assert {row.key: row.measured_gpu_hours for row in answer.rows} == {"first": 4, "vision": 12}
    assert [sum(each.gpu_hours for each in row.buckets) for row in answer.rows] == pytest.approx([13, 12])
    for given in {"queue": "first"}, {"selector": "phase=1"}, {"namespace": "vision", "until": NOW - 6.5 * HOUR}:
        assert sums(ask(moved, "usage", **given)) == {"first": (1, 12, 8, 1)}
    assert sums(ask(moved, "usage", by="label:phase"))["1"] == (1, 12, 8, 1)
    assert sums(ask(moved, "usage", namespace="vision", since=NOW - 6 * HOUR)) == {"vision": (2, 9, 0, 0)}
    assert "first" in ask(moved, "job", namespace="vision", name="train").entries[0].message


def bookings_in(engine):
    with engine.connect() as db:
        return db.scalar(select(func.count()).select_from(tables.bookings))


def test_bookings_expire_with_their_job(moved):
    expire(moved, NOW - 60)

    assert bookings_in(moved) == 0


def cpu_hours(world, by="queue"):
    return {row.key: row.cpu_hours for row in world.ask("usage", by=by).rows}


@pytest.mark.parametrize("has_lists", [False, True])
def test_a_job_that_moves_there_and_back_leaves_each_hour_where_it_ran(engine, has_lists):
    world = teams(world=HistoryWorld(engine), has_lists=has_lists)
    obj, *_ = run_job(world, annotations={QUEUE: "ours"})

    for queue in "default", "ours", "default":
        world.now += HOUR
        edit(world, [obj], **{QUEUE: queue})
        settle(world)
        world.restart_history()
    world.now += 2 * HOUR

    assert cpu_hours(world) == pytest.approx({"ours": 4, "default": 6}, abs=0.01)


@SQLITE_ONLY
def test_a_label_that_is_edited_after_the_end_gets_no_hours(engine):
    world = teams(world=HistoryWorld(engine))
    obj, *pods = run_job(world, labels={"project": "ours"})
    world.now += HOUR
    for each in pods:
        world.exit(each)

    obj["metadata"]["labels"]["project"] = "theirs"
    world.upsert([obj])
    world.now += HOUR

    assert cpu_hours(world, "label:project") == {"ours": 2}


@SQLITE_ONLY
@pytest.mark.parametrize(("are_deleted", "hours"), [(False, {"0": 3}), (True, {"0": 1, "1": 1, "2": 1})])
def test_a_label_of_pods_changes_only_with_the_first_pod_of_a_new_start(engine, are_deleted, hours):
    world = teams(world=HistoryWorld(engine))
    world.create(obj := made("batch/v1", "Job", "sweep", indexed(1) | {"completions": 9}))
    for number in range(3):
        each = pod(f"sweep-{number}", template(), obj)
        each["metadata"].setdefault("labels", {})["step"] = str(number)
        settle(world, each)
        world.now += HOUR
        world.exit(each)
        if are_deleted:
            world.delete(each)

    assert cpu_hours(world, "label:step") == pytest.approx(hours, abs=0.01)
    assert bookings_in(engine) == 3 * are_deleted


@pytest.fixture
def recreated(engine):
    """The sample, whose namespace `speech` was created again between its jobs `urgent` and `serve`."""
    write(engine, sample(NOW))
    write(engine, Batch(namespaces={"speech": NOW - 2 * HOUR, "vision": NOW - 99 * HOUR}))
    add_job(later := Batch(), "speech/later", NOW - 60, NOW - 60)
    write(engine, later)
    return engine


def test_no_question_tells_a_new_tenant_of_its_predecessor(recreated):
    both, (urgent,) = ["speech", "vision"], ask(recreated, "jobs", search="urgent").jobs
    answers = [ask(recreated, question, both, by="user") for question in ("jobs", "export", "usage", "gpus")]
    answers.append(train := ask(recreated, "job", both, namespace="vision", name="train"))

    assert "urgent" not in str(answers)
    assert "bob" not in str(answers)
    assert [each.beneficiary for each in train.entries if each.what == "evicted"] == [ANOTHER_JOB]
    assert [each.name for each in ask(recreated, "jobs", ["speech"]).jobs] == ["serve", "later"]
    assert sums(ask(recreated, "usage", ["speech"])) == {"speech": (2, 1, 0, 0)}
    with pytest.raises(QueryError, match="has no job"):
        ask(recreated, "job", both, uid=urgent.uid)


def test_an_administrator_keeps_the_predecessors_bill_but_a_name_never_means_its_job(recreated):
    (urgent,) = ask(recreated, "jobs", search="urgent").jobs

    assert sums(ask(recreated, "usage"))["speech"] == (3, 9, 0, 0)
    assert ask(recreated, "job", uid=urgent.uid).job == urgent
    with pytest.raises(QueryError, match="has no job"):  # as `wait` and the scheduler ask
        ask(recreated, "job", namespace="speech", name="urgent")
