"""A session thread that hangs is named with plugin and point, and ends the process after its limit."""

import faulthandler
import itertools
import subprocess
import sys
import threading
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.harness import SessionWorld
from vcsched.conf.arguments import Arguments
from vcsched.daemon.watchdog import SAY_AFTER, Watchdog, progress_of, whereabouts
from vcsched.framework.combining import Opening
from vcsched.framework.plugin import Plugin
from vcsched.framework.session import Session


@pytest.fixture(autouse=True)
def _no_timer_of_the_interpreter(monkeypatch: pytest.MonkeyPatch) -> None:
    """It would end the tests' own process, which may be kept waiting longer than these limits."""
    monkeypatch.setattr(faulthandler, "dump_traceback_later", lambda *_, **__: None)


class Stuck(Plugin):
    """Hangs at the point named `at` until it is let go."""

    name = "stuck"

    def __init__(self, at: str) -> None:
        super().__init__(Arguments())
        self.at = at
        self.there = threading.Event()
        self.go = threading.Event()

    def open(self, ssn: Session) -> None:
        if self.at == "open":
            self.hang()
        ssn.job_valid.add(self, lambda job: self.hang() if self.at == "job_valid" else None)
        ssn.predicate.add(self, lambda task, node: self.hang() if self.at == "predicate" else None)

    def hang(self) -> Any:
        self.there.set()
        self.go.wait(60.0)


@pytest.fixture
def stuck(request: pytest.FixtureRequest, world: SessionWorld) -> Iterator[tuple[Stuck, threading.Thread]]:
    """A session that hangs in the plugin by now, in a thread of its own."""
    plugin = Stuck(request.param)
    world.nodes(1, cpu=1)
    world.gang("g", pods=1, cpu=1)
    world.sync()
    world.scheduler.plugins.append((Opening("stuck", 9, lambda switch: True), plugin))
    thread = threading.Thread(target=world.scheduler.run_once, daemon=True)
    thread.start()
    assert plugin.there.wait(60.0)
    yield plugin, thread
    plugin.go.set()
    thread.join(60.0)


@pytest.mark.parametrize("stuck", ["open", "job_valid", "predicate"], indirect=True)
def test_plugin_and_point_are_named(stuck: tuple[Stuck, threading.Thread]) -> None:
    plugin, thread = stuck
    assert thread.ident is not None

    assert whereabouts(thread.ident).startswith(f"plugin stuck at {plugin.at} (")


def test_who_works_too_long_is_said_and_ended(caplog: pytest.LogCaptureFixture) -> None:
    ended = threading.Event()
    watchdog = Watchdog(2 * SAY_AFTER * 0.001, ended.set, look_s=0.001)
    watchdog.work()
    watchdog.start()

    assert ended.wait(60.0)

    said = [record.getMessage() for record in caplog.records]
    assert [text.partition(":")[0] for text in said] == ["no sign of life for 10 s", "no sign of life for 0.02 s"]
    assert "the process ends" in said[1]


def test_work_is_ended_only_once_it_goes_round_in_circles() -> None:
    ended, steps = threading.Event(), iter(range(20))
    places = itertools.cycle(steps)
    watchdog = Watchdog(0.003, ended.set, look_s=0.001, progress=lambda: next(places))
    watchdog.work()
    watchdog.start()

    assert ended.wait(60.0)
    assert not list(steps)


def test_each_pod_that_a_session_reaches_is_progress_whether_or_not_it_fits(world: SessionWorld) -> None:
    seen = {}

    class Watching(Plugin):
        name = "watching"

        def open(self, ssn: Session) -> None:
            ssn.allocatable.add(self, lambda queue, task: bool(seen.setdefault(task.name, progress_of(world.cache))))

    world.nodes(1, cpu=8)
    world.gang("fits", pods=2, cpu=1)
    for zone in "ab":
        world.gang(zone, cpu=1, node_selector={"zone": zone})
    world.sync()
    world.scheduler.plugins.append((Opening("watching", 9, lambda switch: True), Watching(Arguments())))

    world.session()

    assert len(set(seen.values())) == 4


BLOCKED = """
import ctypes
from vcsched.daemon.watchdog import Watchdog

watchdog = Watchdog(120.0, print, look_s=0.02)
watchdog.start()
PREPARE
print("sleeps", flush=True)
ctypes.PyDLL(None).sleep(3600)
"""


@pytest.mark.slow
@pytest.mark.parametrize("prepare", ["", "watchdog.hurry(8.0, 0.5)"], ids=["at work", "asked to end"])
def test_code_that_lets_no_other_thread_run_ends_the_process(prepare: str) -> None:
    """No signal would: nobody can see it."""
    program = BLOCKED.replace("PREPARE", prepare)

    ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=60, check=False)

    assert (ended.returncode, ended.stdout) == (1, "sleeps\n")
    assert "<module>" in ended.stderr  # where it was


def test_who_rests_may_take_all_the_time_there_is() -> None:
    ended = threading.Event()
    looks = threading.Event()
    watchdog = Watchdog(0.005, ended.set, look_s=0.001)
    watchdog.work()
    watchdog.rest()
    watchdog.start()
    looks.wait(0.05)
    watchdog.stop()
    assert not ended.is_set()
