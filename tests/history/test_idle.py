"""Which jobs count as idle, and when they are warned and ended."""

import pytest

from tests.history.gpus import BUSY, IDLE, GpuWorld, with_gpus
from tests.support.history.databases import SQLITE_ONLY
from tests.support.workloads.operators import QUEUE, made, pod
from vcsched.history.idle.dcgm import Load
from vcsched.history.store.idle_ends import MOST_ENDS
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of

pytestmark = [SQLITE_ONLY, pytest.mark.slow]

WARNED, ENDED = keys.REASON_IDLE_GPUS, keys.REASON_IDLE
ARRAY = {"backoffLimitPerIndex": 0}


@pytest.fixture
def world(engine, monkeypatch, caplog):
    """Its queue warns after 20 minutes, which follow the 10 of a start, and ends after 30 more."""
    world = GpuWorld(engine, monkeypatch)
    world.rule("20m", "30m")
    yield world
    assert not [record for record in caplog.get_records("call") if record.exc_info]


def warnings(world):
    return [job.name for job in world.ask("gpus").jobs if job.idle_warning]


def test_an_idle_job_is_warned_once_and_ended_after_the_notice(world):
    job, *pods = world.start(pods=2)

    world.minutes(29)
    assert world.events == []
    world.minutes(1)
    assert (world.reasons(), warnings(world)) == ([WARNED], ["train"])
    world.minutes(30)
    assert world.stopped() == []
    world.minutes(10)

    assert (world.reasons(), world.stopped()) == ([WARNED, ENDED], ["train-0", "train-1"])
    assert {(each["type"], each["involvedObject"]["uid"]) for each in world.events} == {
        ("Warning", job["metadata"]["uid"])
    }
    assert [(each["status"], each["reason"]) for each in pods[0]["status"]["conditions"]] == [("True", "Idle")]
    assert world.only_job().idle_gpu_hours == pytest.approx(2)
    assert "idle" in [each.what for each in world.ask("job", namespace="default", name="train").entries]


@pytest.mark.parametrize("other", [BUSY, None], ids=["busy", "no reading"])
def test_a_gang_is_not_idle_unless_every_rank_is(world, other):
    world.start(pods=2)
    world.loads["train-1"] = other

    world.minutes(70)

    job = world.only_job()
    assert (world.events, job.idle_gpu_hours, job.gpu_utilization) == ([], 0, pytest.approx(40 if other else 0))


def test_a_pod_with_readings_of_only_some_of_its_gpus_has_none(world):
    world.start(given=with_gpus(4))
    world.usual = Load(3, 0.0, True)

    world.minutes(70)

    assert (world.events, world.ask("gpus").jobs) == ([], [])


def test_the_start_lasts_until_ten_minutes_after_the_last_pod_has_a_running_container(world):
    _, _, late = world.start(pods=2)
    world.set_status(late, phase="Pending")
    world.minutes(70)
    running = {"name": "main", "state": {"running": {"startedAt": stamp_of(world.now)}}}
    world.set_status(late, phase="Running", containerStatuses=[running])

    world.minutes(25)

    assert (world.events, world.only_job().idle_gpu_hours) == ([], pytest.approx(2 * 15 / 60))


@pytest.mark.parametrize("interruption", [BUSY, None], ids=["work", "no reading"])
def test_one_minute_that_is_not_idle_withdraws_the_warning(world, interruption):
    world.start()
    world.minutes(55)
    world.usual = interruption
    world.minutes(1)
    world.usual = IDLE

    world.minutes(19)
    assert (world.reasons(), warnings(world)) == ([WARNED], [])
    world.minutes(30)
    assert (world.reasons(), world.stopped()) == ([WARNED, WARNED], [])


@pytest.mark.parametrize(("outage", "value"), [("is_down", True), ("is_recording", False)])
def test_nothing_is_ended_in_or_after_a_long_outage(world, outage, value):
    world.start()
    world.minutes(55)
    setattr(world, outage, value)
    world.minutes(60)
    assert warnings(world) == []
    setattr(world, outage, not value)

    world.minutes(5)

    assert (world.stopped(), world.only_job().idle_gpu_hours) == ([], pytest.approx((45 + 10) / 60))


def test_a_restart_neither_counts_twice_nor_changes_the_notice(world):
    world.start()
    for _ in range(12):
        world.minutes(5)
        world.restart_history()
        world.minutes(0)
    assert (world.reasons(), warnings(world), world.stopped()) == ([WARNED], ["train"], [])

    world.minutes(1)

    job = world.only_job()
    assert world.stopped() == ["train-0"]
    assert (job.measured_gpu_hours, job.idle_gpu_hours) == pytest.approx((61 / 60, 51 / 60))


@pytest.mark.parametrize("before", ["", "4h"])
def test_a_new_or_lowered_end_is_announced_first(world, before):
    world.rule("20m", before)
    world.start()
    world.minutes(90)
    world.rule("20m", "10m")

    world.minutes(15)
    assert (world.reasons(), world.stopped()) == ([WARNED, WARNED], [])
    world.minutes(1)
    assert world.stopped() == ["train-0"]


@pytest.mark.parametrize("warn", ["", "0", "soon", "100000d"])
def test_without_a_warning_time_idleness_is_only_recorded(world, warn):
    world.start()  # first, because a queue with an unreadable setting starts no job
    world.rule(warn, "1m")

    world.minutes(40)

    assert (world.events, world.stopped(), world.only_job().idle_gpu_hours) == ([], [], pytest.approx(0.5))


def test_a_setting_that_is_removed_withdraws_the_warning(world):
    world.start()
    world.minutes(55)
    world.rule()

    world.minutes(15)

    assert (warnings(world), world.stopped()) == ([], [])


def test_services_and_unknown_kinds_are_exempt_and_notebooks_are_not(world):
    replicas, database = made("apps/v1", "StatefulSet", "set", {}), made("example.com/v1", "Database", "db", {})
    world.start("stated", given=with_gpus(annotations={keys.WORK_KIND: "service"}))
    world.create(pod("server", with_gpus(), replicas), pod("unknown", with_gpus(), database))
    world.create(pod("lab", with_gpus(), made("apps/v1", "StatefulSet", "lab", {}), {keys.NOTEBOOK_NAME: "lab"}))

    world.minutes(70)

    assert (world.reasons(), world.stopped()) == ([WARNED, ENDED], ["lab"])
    assert world.ask("usage").rows[0].idle_gpu_hours == pytest.approx(4)


@pytest.mark.parametrize("is_served", [False, True])
def test_idle_spark_executors_are_ended_unless_their_driver_is_a_service(world, is_served):
    application = {keys.SPARK_SELECTOR: "spark-1f"}
    server = pod("driver", with_gpus(0), made("apps/v1", "ReplicaSet", "thrift-server", {}))
    driver = server if is_served else pod("driver", with_gpus(0), labels=application | {keys.SPARK_ROLE: "driver"})
    world.create(driver, pod("executor", with_gpus(), driver, application | {keys.SPARK_ROLE: "executor"}))

    world.minutes(70)

    assert world.stopped() == ([] if is_served else ["driver", "executor"])


def test_children_and_namespace_queues_inherit_the_times(world):
    tenant = made(keys.SCHEDULING_API, "NamespaceQueue", "own", {"parent": "cluster/team"})
    tenant["metadata"]["annotations"] = {keys.IDLE_WARN_AFTER: "0"}
    off = world.queue("off", parent="team", annotations={keys.IDLE_WARN_AFTER: "0"})
    world.create(tenant, off, world.queue("child", parent="team"), world.queue("loop", parent="loop"))
    for name, queue in (("a", "child"), ("b", "namespace/own"), ("c", "off"), ("d", "loop"), ("e", "missing")):
        running = pod(name, with_gpus(annotations={QUEUE: queue}))
        running["spec"]["nodeName"] = "n-0"
        world.set_status(running, phase="Running", startTime=stamp_of(world.now))

    world.minutes(70)

    assert world.stopped() == ["a", "b"]


def test_a_pause_of_evictions_delays_the_end(world):
    root = world.queue("root", annotations={keys.EVICTIONS_PAUSED: "true"})
    world.create(root)
    world.start()

    world.minutes(90)
    assert (world.reasons(), world.stopped()) == ([WARNED], [])
    root["metadata"]["annotations"] = {}
    world.upsert([root])
    world.minutes(1)
    assert world.stopped() == ["train-0"]


def test_the_tasks_of_an_array_are_judged_one_by_one(world):
    world.start(pods=3, **ARRAY)
    world.loads["train-1"] = BUSY

    world.minutes(70)

    assert (world.reasons(), world.stopped()) == ([WARNED] * 2 + [ENDED] * 2, ["train-0", "train-2"])


def test_tasks_that_are_a_gang_are_judged_together(world):
    world.start(pods=2, given=with_gpus(annotations={keys.GROUP_MIN_MEMBER: "2"}), **ARRAY)
    world.loads["train-1"] = BUSY

    world.minutes(70)

    assert (world.events, world.only_job().idle_gpu_hours) == ([], 0)


def test_zeros_for_everything_end_only_a_few_jobs_an_hour_also_over_a_restart(world):
    world.start(pods=MOST_ENDS + 2, **ARRAY)
    world.minutes(65)
    for name in world.stopped():
        world.delete(world.made[name])
    world.restart_history()

    world.minutes(55)
    assert (world.reasons().count(ENDED), world.stopped()) == (MOST_ENDS, [])
    world.minutes(5)
    assert len(world.stopped()) == 2


def test_a_job_whose_warning_is_refused_is_not_ended_and_stops_no_other(world):
    for name in ("mute", "other"):
        world.start(name)
    world.refused = {"mute"}

    world.minutes(70)

    assert world.stopped() == ["other-0"]


def test_a_pod_that_could_not_be_marked_is_tried_again(world):
    world.start(pods=2)
    world.refused = {"train-0"}
    world.minutes(70)
    world.refused = set()

    world.minutes(1)

    assert (world.reasons(), world.stopped()) == ([WARNED, ENDED], ["train-0", "train-1"])
