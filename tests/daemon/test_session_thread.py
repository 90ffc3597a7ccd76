"""The scheduling thread's parts know of the end of the I/O process, however early it comes."""

import errno
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from vcsched.answers.questions.questions import Questions
from vcsched.daemon import session_thread
from vcsched.daemon.file_watch import DirectoryWatch
from vcsched.daemon.options.flags import parse_options
from vcsched.daemon.options.gates import FeatureGates
from vcsched.kube.link import Link


def test_an_io_process_that_ends_while_the_parts_are_made_leaves_the_daemon_not_ready(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Stillborn:
        pid = 0

        def __init__(self, settings: object, on_lost: Callable[[str], None], *, launched: object) -> None:
            self.link, self.read = Link(), None
            on_lost("the I/O process has ended, with exit code 1")

    configuration = tmp_path / "scheduler.conf"
    configuration.write_text('actions: "allocate"\n')
    monkeypatch.setattr(session_thread, "IOProcess", Stillborn)
    monkeypatch.setattr(session_thread.threading, "Timer", _NoTimer)

    options, _ = parse_options([f"--scheduler-conf={configuration}", "--leader-elect=false"])
    made = session_thread.SchedulingThread(options)

    assert made.lacking() == ["the I/O process has ended, with exit code 1"]


def test_a_configuration_that_cannot_be_watched_ends_the_daemon(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    class Idle:
        pid = 0

        def __init__(self, settings: object, on_lost: object, *, launched: object) -> None:
            self.link, self.read = Link(), None

        def stop(self, drain_s: float) -> bool:
            return True

    def refuse(_: object) -> None:
        raise OSError(errno.EMFILE, "inotify instance limit reached")

    configuration = tmp_path / "scheduler.conf"
    configuration.write_text('actions: "allocate"\n')
    monkeypatch.setattr(session_thread, "IOProcess", Idle)
    monkeypatch.setattr(DirectoryWatch, "start", refuse)
    options, _ = parse_options([f"--scheduler-conf={configuration}"])
    made = session_thread.SchedulingThread(options)

    with ThreadPoolExecutor(1) as thread:
        assert thread.submit(made.run, FeatureGates({}, 36), Questions({})).result() == 255

    assert "inotify instance limit reached" in caplog.text


@pytest.mark.parametrize(
    ("leader_elect", "lacking"),
    [
        pytest.param(
            "true", ["the watches have not been tried yet"], id="a standby is not ready before it has checked"
        ),
        pytest.param("false", ["the first lists are not begun"], id="nor is a scheduler without leader election"),
    ],
)
def test_before_its_start_is_over(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, leader_elect: str, lacking: list[str]
) -> None:
    class Silent:
        pid = 0

        def __init__(self, settings: object, on_lost: object, *, launched: object) -> None:
            self.link, self.read = Link(), None

    configuration = tmp_path / "scheduler.conf"
    configuration.write_text('actions: "allocate"\n')
    monkeypatch.setattr(session_thread, "IOProcess", Silent)
    options, _ = parse_options([f"--scheduler-conf={configuration}", f"--leader-elect={leader_elect}"])

    assert session_thread.SchedulingThread(options).lacking() == lacking


class _NoTimer:
    """In place of the timer that ends a process which does not end by itself."""

    daemon = False

    def __init__(self, *_: Any) -> None: ...

    def start(self) -> None: ...
