"""The session thread's turn: what goes wrong in one session is told, and the next one runs."""

import asyncio
import logging
import threading
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from tests.support.daemon.loops import loop_of
from tests.support.harness import SessionWorld
from vcsched.answers.questions.explain import explain
from vcsched.answers.questions.questions import Failed, Questions, ask
from vcsched.answers.trials.ahead import ahead
from vcsched.answers.trials.listing import listing
from vcsched.answers.trials.outcome import what_helps
from vcsched.answers.trials.when import when
from vcsched.daemon.at_once import AtOnce
from vcsched.daemon.loop import FAILURES_IN_A_ROW, Loop
from vcsched.daemon.reload import InForce
from vcsched.daemon.watchdog import Watchdog
from vcsched.framework.registry import PluginLoadError, Registry
from vcsched.kube.link import Deleted, Question, Synced, Unwatched
from vcsched.kube.objects import Pod, Queue
from vcsched.model.object_faults import RETRY_S
from vcsched.model.waiting import codes


def test_a_session_that_fails_is_told_and_the_next_one_runs(
    world: SessionWorld, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    world.nodes(1, cpu=2)
    world.gang("one", pods=2, cpu=1)
    loop = loop_of(world)
    with monkeypatch.context() as broken:
        broken.setattr(world.scheduler, "open_session", lambda: 1 / 0)
        loop.once()
    assert "a session failed" in caplog.text
    assert world.cache.binder.sent == 0

    loop.once()

    assert world.cache.binder.sent == 2


def test_series_of_a_queue_that_went_go_too(world: SessionWorld) -> None:
    world.nodes(1, cpu=2)
    queue = world.queue("brief")
    world.gang("one", pods=2, cpu=1, queue="brief")
    loop = loop_of(world)
    loop.once()
    assert b'queue_name="brief"' in world.scheduler.metrics.exposition()

    world.cache.link.put(Deleted(Queue, "brief", queue["metadata"]["uid"]))
    loop.once()

    assert b'queue_name="brief"' not in world.scheduler.metrics.exposition()
    assert world.cache.gone_queues == []


def test_refused_objects_are_counted_and_uncounted(world: SessionWorld) -> None:
    node = world.nodes(1, cpu="many")[0]
    loop = loop_of(world)
    loop.once()
    assert b'vcsched_refused_objects{kind="Node"} 1.0' in world.scheduler.metrics.exposition()

    node["status"]["allocatable"]["cpu"] = "4"
    world.upsert([node])
    loop.once()

    assert b'vcsched_refused_objects{kind="Node"} 0.0' in world.scheduler.metrics.exposition()


def test_pods_that_were_tried_are_counted_by_result(world: SessionWorld) -> None:
    world.nodes(1, cpu=3)
    world.gang("fits", pods=2, cpu=1)
    world.gang("elsewhere", cpu=1, node_selector={"zone": "b"})
    loop = loop_of(world)
    loop.once()
    world.writes.extend(world.cache.link.take())
    world.reply()
    loop.once()

    shown = world.scheduler.metrics.exposition().decode()
    assert 'volcano_schedule_attempts_total{result="unschedulable"} 1.0' in shown
    assert 'volcano_task_scheduling_latency_milliseconds_count{stage="Watched"} 3.0' in shown
    assert 'volcano_scheduling_stage_duration_milliseconds_count{stage="Predicate"}' in shown


def test_gangs_that_wait_are_counted_by_queue_and_reason(world: SessionWorld) -> None:
    node = world.nodes(1, cpu=2)[0]
    world.gang("wide", pods=3, cpu=1, min_resources=None)
    gone = world.gang("lost", cpu=1, queue="nowhere")
    loop = loop_of(world)
    loop.once()
    shown = world.scheduler.metrics.exposition().decode()
    assert 'vcsched_waiting_gangs{queue="default",reason="' in shown
    assert 'vcsched_waiting_gangs{queue="nowhere",reason="' in shown
    assert 'vcsched_longest_wait_seconds{queue="default"}' in shown

    node["status"]["allocatable"]["cpu"] = "4"
    world.upsert([node])
    for obj in (*gone.pods, gone.group):
        world.delete(obj)
    loop.once()

    assert "vcsched_waiting_gangs{" not in world.scheduler.metrics.exposition().decode()


@pytest.mark.slow
def test_a_stopped_loop_ends_its_pause(world: SessionWorld) -> None:
    world.sync()
    scheduler = world.scheduler
    in_force = InForce(scheduler.registry, "", "", scheduler.metrics, strict=False)
    loop = Loop(world.cache, scheduler, in_force, Questions({}), 3600.0, Watchdog(0, lambda: None))
    thread = threading.Thread(target=loop.run)
    thread.start()

    loop.stop()

    thread.join(60)
    assert not thread.is_alive()


def test_a_due_session_waits_for_no_question_and_no_question_for_the_next_session(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    world.gang("new", cpu=1)
    world.sync()
    scheduler, answers = world.scheduler, list[int]()
    in_force = InForce(scheduler.registry, "", "", scheduler.metrics, strict=False)
    questions = Questions({"bound": lambda cache, *_: cache.binder.sent}, slice_s=0.0)
    loop = Loop(world.cache, scheduler, in_force, questions, 60.0, Watchdog(0, lambda: None))
    for reply in (answers.append, answers.append, lambda _: loop.stop()):
        world.cache.link.put(Question("bound", {}, reply))

    loop.once()
    assert answers == [1]
    loop._rest()

    assert answers == [1, 1]


def test_a_pod_that_ends_the_pause_is_bound_before_an_earlier_question_is_answered(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    loop, answers = loop_of(world, answers={"bound": lambda cache, *_: cache.binder.sent}), list[int]()
    loop._period_s, loop._at_once = 60.0, AtOnce()
    world.cache.link.put(Question("bound", {}, answers.append))
    world.pod("new", cpu=1)
    world.sync()

    loop._rest()
    loop.once()

    assert answers == [1]


def test_who_asks_gets_the_answer_or_why_there_is_none(world: SessionWorld, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.CRITICAL)
    loop = loop_of(
        world,
        answers={
            "jobs": lambda cache, scheduler, args: [*cache.cluster_state.jobs][: args["most"]],
            "broken": lambda cache, scheduler, args: args["nothing"],
        },
    )

    async def both() -> tuple[Any, Any]:
        first = asyncio.create_task(ask(world.cache.link, "jobs", {"most": 5}, 60))
        second = asyncio.create_task(ask(world.cache.link, "broken", {}, 60))
        await asyncio.sleep(0)
        await asyncio.to_thread(loop.once)
        return await first, await second

    assert asyncio.run(both()) == ([], Failed("KeyError: 'nothing'"))


def test_who_asks_nobody_is_not_kept_waiting(world: SessionWorld) -> None:
    with pytest.raises(TimeoutError):
        asyncio.run(ask(world.cache.link, "jobs", {}, 0.01))


# ---------------------------------------------------------------- configuration and plugins in force

COUNTING = """
from vcsched.framework.plugin import Plugin

class Counting(Plugin):
    name = "counting"
    def open(self, ssn):
        ssn.version_of_counting = {version}

def New(arguments):
    return Counting(arguments)
"""


def test_an_edited_plugin_is_used_and_a_broken_one_is_not(
    world: SessionWorld, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    plugins, conf = tmp_path / "plugins", tmp_path / "scheduler.conf"
    plugins.mkdir()
    (plugins / "counting.py").write_text(COUNTING.format(version=1))
    conf.write_text('actions: "allocate"\ntiers:\n- plugins:\n  - name: counting\n')
    registry = Registry(str(plugins))
    in_force = InForce(registry, str(conf), str(plugins), world.scheduler.metrics, strict=False)
    in_force.load()
    assert not in_force.reload()

    (plugins / "counting.py").write_text(COUNTING.format(version=2))
    in_force.note_plugins()
    assert in_force.reload()

    (plugins / "counting.py").write_text("def New(:")
    in_force.note_plugins()
    assert not in_force.reload()
    assert "custom plugins stay as they were" in caplog.text


def test_plugins_that_cannot_be_loaded_at_start_are_an_error(world: SessionWorld, tmp_path: Path) -> None:
    (tmp_path / "bad.py").write_text("New = 7")

    with pytest.raises(PluginLoadError, match=r"bad\.py"):
        InForce(Registry(str(tmp_path)), "", str(tmp_path), world.scheduler.metrics, strict=False)


def test_a_gang_is_announced_with_the_time_of_its_creation(world: SessionWorld) -> None:
    world.gang("one", pods=2, cpu=1)
    loop = loop_of(world)

    loop.once()

    shown = world.scheduler.metrics.exposition().decode()
    assert 'volcano_e2e_job_scheduling_start_time{job_name="one",job_namespace="default",queue="default"}' in shown


def test_nothing_is_bound_while_pods_are_not_watched(world: SessionWorld) -> None:
    world.nodes(1, cpu=2)
    world.gang("one", pods=2, cpu=1)
    loop = loop_of(world)
    world.cache.link.put(Unwatched(Pod, "the server forbids it"))

    loop.once()

    assert world.cache.binder.sent == 0
    world.cache.link.put(Synced(Pod))
    loop.once()
    assert world.cache.binder.sent == 2


def waiting_jobs_reason(world: SessionWorld) -> str:
    return explain(world.cache, world.scheduler, {"kind": "podgroup", "key": "default/one"}).why.stage


@pytest.mark.usefixtures("object_faults_expected")
@pytest.mark.parametrize("broken_part", ["the session", "an action"])
def test_while_sessions_keep_failing_the_probe_the_metric_and_answers_say_so(world, monkeypatch, broken_part):
    world.nodes(1, cpu=2)
    world.gang("one", pods=2, cpu=1)
    loop = loop_of(world)
    with monkeypatch.context() as broken:
        if broken_part == "an action":
            broken.setattr(world.scheduler, "actions", [SimpleNamespace(name="allocate", execute=lambda _: 1 / 0)])
        else:
            broken.setattr(world.scheduler, "open_session", lambda: 1 / 0)
        for _ in range(FAILURES_IN_A_ROW):
            assert loop.outage is None
            loop.once()

        assert loop.outage.facts == {"error": "ZeroDivisionError"}
        assert b"vcsched_sessions_failing 1.0" in world.scheduler.metrics.exposition()
        assert waiting_jobs_reason(world) == codes.ERROR
        assert when(world.cache, world.scheduler, {"key": "default/one"}).why.stage == codes.ERROR
        assert ahead(world.cache, world.scheduler, {"key": "default/one"}) is None
        assert what_helps(world.cache, world.scheduler, {"key": "default/one"}).found == []
        (row,) = listing(world.cache, world.scheduler, {"start": True}).jobs
        assert (row.why.stage, row.starts_in_seconds) == (codes.ERROR, None)

    loop.once()

    assert (loop.outage, world.cache.binder.sent) == (None, 2)
    assert b"vcsched_sessions_failing 0.0" in world.scheduler.metrics.exposition()


def test_answers_say_that_nothing_starts_while_pods_are_not_watched(world):
    world.nodes(1, cpu=2)
    world.gang("one", pods=2, cpu=1)
    loop = loop_of(world)
    world.cache.link.put(Unwatched(Pod, "403"))

    loop.once()

    assert waiting_jobs_reason(world) == codes.ERROR


@pytest.mark.inside
@pytest.mark.usefixtures("object_faults_expected")
def test_a_job_with_an_error_is_stopped_and_counted_and_starts_when_the_error_has_passed(world, monkeypatch):
    world.nodes(1, cpu=4)
    world.gang("one", pods=2, cpu=1)
    world.gang("other", pods=2, cpu=1)
    loop = loop_of(world)
    with monkeypatch.context() as broken:
        broken.setattr("vcsched.cache.cache.contribution", lambda job, _: 1 / 0 if job.name == "one" else ())
        for _ in range(FAILURES_IN_A_ROW):
            loop.once()
    world.writes.extend(world.cache.link.take())

    assert (world.bound("one"), world.bound("other"), loop.outage) == (0, 2, None)
    assert [event.about.name for event in world.events("SchedulerError")] == ["one"]
    assert waiting_jobs_reason(world) == codes.ERROR
    assert b'vcsched_refused_objects{kind="job"} 1.0' in world.scheduler.metrics.exposition()

    world.now += RETRY_S
    loop.once()

    assert world.cache.binder.sent == 4
    assert b'vcsched_refused_objects{kind="job"} 0.0' in world.scheduler.metrics.exposition()
