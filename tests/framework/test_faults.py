"""A function of a plugin that fails for some pods costs these pods their turn, and says which plugin it was."""

import logging
import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import SHIPPED
from tests.support.custom_plugins import with_plugin
from tests.support.harness import SessionWorld
from vcsched.answers.questions.queues import queues
from vcsched.columns.journal import Ledger, Op
from vcsched.columns.space import CPU
from vcsched.conf.loader import BUILT_IN
from vcsched.framework.faults import Faults
from vcsched.framework.plugin import PERMIT, Plugin
from vcsched.framework.registry import Registry
from vcsched.framework.session import Session
from vcsched.model.job import Job


def _is_bad(subject: Any) -> bool:
    return str(getattr(subject, "name", "")).startswith("bad")


def _fails(*subjects: Any) -> Any:
    if any(_is_bad(subject) for subject in subjects):
        raise ZeroDivisionError("broken")
    return None


def _fails_in_number(*subjects: Any) -> float:
    _fails(*subjects)
    return 0


class BrokenLedger(Ledger):
    """Cannot take note of bad pods."""

    def apply(self, op: Op, again: Any = None) -> Any:
        return _fails(op.task)

    def undo(self, op: Op, token: Any) -> None:
        pass


class Broken(Plugin):
    """Registers one function that fails for what is called bad."""

    name = "broken"
    register: Callable[[Broken, Session], None]

    def open(self, ssn: Session) -> None:
        type(self).register(self, ssn)


PLACES: dict[str, Callable[[Plugin, Session], None]] = {
    "job_valid": lambda plugin, ssn: ssn.job_valid.add(plugin, _fails),
    "job_enqueueable": lambda plugin, ssn: ssn.job_enqueueable.add(plugin, _fails_in_number),
    "allocatable": lambda plugin, ssn: ssn.allocatable.add(plugin, lambda queue, task: _fails(task) is None),
    "pre_predicate": lambda plugin, ssn: ssn.pre_predicate.add(plugin, _fails),
    "predicate": lambda plugin, ssn: ssn.predicate.add(plugin, _fails),
    "node_order": lambda plugin, ssn: ssn.node_order.add(plugin, _fails_in_number),
    "a score that is no number": lambda plugin, ssn: ssn.node_order.add(
        plugin, lambda task, node: float("nan") if _is_bad(task) else 0.0
    ),
    "job_ready": lambda plugin, ssn: ssn.job_ready.add(plugin, lambda job: _fails(job) is None),
    "a ledger": lambda plugin, ssn: ssn.ledgers.add(plugin, BrokenLedger()),
}


@pytest.mark.parametrize("place", PLACES)
def test_only_the_pods_that_a_plugin_fails_for_wait_and_it_is_named(world: SessionWorld, place: str) -> None:
    world.nodes(3, cpu=4)
    world.gang("bad", pods=2, cpu=1, min_resources={"cpu": 2})
    world.gang("good", pods=2, cpu=2)
    broken = with_plugin(world, Broken)
    Broken.register = PLACES[place]

    world.session()

    assert world.bound("good") == 2
    assert world.bound("bad") == 0
    assert "plugin broken" in world.why("bad")
    assert world.cache.cluster_state.total("used")[CPU] == 4000
    assert b'vcsched_plugin_errors_total{plugin="broken"}' in world.scheduler.metrics.exposition()

    world.scheduler.plugins.remove(broken)
    world.cache.cluster_state.changes += 1
    world.session()
    assert world.bound("bad") == 2, world.why("bad")


READS_BADLY = """
from vcsched.framework.plugin import PERMIT, Plugin

class Reader(Plugin):
    name = "reader"

    def shape_key(self, pod):
        {}

New = Reader
"""


@pytest.mark.parametrize(
    "fault", ["return 1 / (not pod.metadata.name.startswith('bad'))", "return [1] if 'bad' in pod.metadata.name else 1"]
)
def test_only_the_pods_that_a_shape_key_fails_for_wait_until_the_plugin_is_mended(tmp_path: Path, fault: str) -> None:
    world = SessionWorld(BUILT_IN.replace("- name: gang", "- name: gang\n  - name: reader", 1))
    plugin = tmp_path / "reader.py"
    plugin.write_text(READS_BADLY.format(fault))
    world.scheduler.registry = registry = Registry(str(tmp_path))
    registry.load_custom()
    world.scheduler.configure(world.scheduler.configuration)
    world.nodes(3, cpu=4)
    world.gang("bad", pods=2, cpu=1)
    world.gang("good", pods=2, cpu=2)

    world.session()
    assert (world.bound("good"), world.bound("bad")) == (2, 0)
    assert "plugin reader failed" in world.why("bad")

    plugin.write_text(READS_BADLY.format("return 1"))
    registry.load_custom()
    world.scheduler.configure(world.scheduler.configuration)
    world.session()
    assert world.bound("bad") == 2, world.why("bad")


@pytest.mark.parametrize("order", ["job_order", "task_order", "queue_order"])
def test_an_order_that_fails_has_no_say_and_everybody_starts(world: SessionWorld, order: str) -> None:
    world.nodes(2, cpu=4)
    for name in ("bad", "good"):
        world.queue(name)
        world.gang(name, pods=2, cpu=1, queue=name)
    with_plugin(world, Broken)
    Broken.register = lambda plugin, ssn: getattr(ssn, order).add(plugin, _fails_in_number)

    world.session()

    assert world.bound("good") == world.bound("bad") == 2


@pytest.mark.parametrize("lasts", [False, True])
@pytest.mark.parametrize(
    ("place", "is_fault"),
    [(_fails, True), (lambda _: None, True), (lambda _: (1, math.nan), True), (lambda _: "text", False)],
)
def test_a_job_without_a_place_among_the_others_comes_last(
    place: Callable[[Job], Any], is_fault: bool, lasts: bool, caplog: pytest.LogCaptureFixture
) -> None:
    world = LiveWorld(BUILT_IN)
    world.nodes(1, cpu=2)
    for name in ("bad", "early", "late"):
        world.gang(name, cpu=1)
    with_plugin(world, Broken)
    places = {"early": 2, "late": 1}

    def key(job: Job) -> Any:
        return place(job) if _is_bad(job) else places[job.name]

    Broken.register = lambda plugin, ssn: ssn.job_order.add(plugin, lambda a, b: 0, key=key, lasts=lasts)
    world.play(3)
    assert [world.placed(name) for name in ("bad", "early", "late")] == [0, 1, 1]

    world.nodes(1, cpu=1, prefix="new")
    world.play(2)

    assert world.placed("bad") == 1
    assert ("plugin broken failed" in caplog.text) is is_fault


@pytest.mark.usefixtures("object_faults_expected")
def test_a_fault_is_told_once_with_its_traceback_and_then_counted(caplog: pytest.LogCaptureFixture) -> None:
    now = [0.0]
    faults = Faults(clock=lambda: now[0])
    with caplog.at_level(logging.ERROR):
        for _ in range(100):
            now[0] += 1
            faults.caught(ValueError("again"), "nothing follows")

    assert [bool(record.exc_info) for record in caplog.records] == [True, False]
    assert "60 times more" in caplog.messages[1]


@pytest.mark.usefixtures("object_faults_expected")
def test_errors_of_one_line_are_one_fault_whichever_job_they_name(caplog: pytest.LogCaptureFixture) -> None:
    faults = Faults(clock=lambda: 0.0)
    for number in range(100):
        try:
            raise KeyError(f"job-{number}")
        except KeyError as error:
            assert f"job-{number}" in faults.caught(error, "nothing follows")  # noqa: PT017
    try:
        raise KeyError("elsewhere")
    except KeyError as error:
        faults.caught(error, "nothing follows")

    assert len(caplog.records) == 2


@pytest.mark.parametrize(("point", "home"), [("preemptable", "rich"), ("reclaimable", "poor")])
def test_a_vote_about_victims_that_fails_for_one_job_lets_others_evict(point: str, home: str) -> None:
    world = LiveWorld(SHIPPED)
    world.priority_class("high", 100)
    world.nodes(1, cpu=4)
    for name in ("rich", "poor"):
        world.queue(name)
    world.running("low", on="n-0", pods=4, cpu=1, queue="rich")
    for name in ("bad", "good"):
        world.gang(name, cpu=1, queue=home, priority_class="high", min_resources=None)
    with_plugin(world, Broken)
    Broken.register = lambda plugin, ssn: getattr(ssn, point).add(
        plugin, lambda evictor, tasks: (_fails(evictor), (tasks, PERMIT))[1]
    )

    world.session()

    assert len(world.victims()) == 1
    assert "plugin broken" in world.why("bad")


@pytest.mark.usefixtures("object_faults_expected")
def test_a_queue_that_a_plugin_isolates_is_named_with_that_plugin_in_answers() -> None:
    def register(_plugin: Plugin, ssn: Session) -> None:
        for queue in ssn.queues.values():
            with ssn.isolate(queue):
                _fails(queue)

    Broken.register = register
    with_plugin(world := SessionWorld(), Broken)
    world.nodes(2, cpu=1)
    world.queue("bad")
    world.gang("stopped", cpu=1, queue="bad")
    world.gang("other", cpu=1)

    world.session(2)

    (warning,) = queues(world.cache, world.scheduler, {}).warnings
    assert (world.bound("stopped"), world.bound("other")) == (0, 1)
    for text in warning, world.why("stopped"):
        assert all(fact in text for fact in ("queue bad", "ZeroDivisionError", "plugin broken")), text
