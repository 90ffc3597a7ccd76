"""The default set-up of the end-to-end tests: vcsched as the chart installs it.

The scheduler and the controllers run as processes with the chart's flags and configuration, so both elect a leader.
Only addresses and paths differ, and sessions run ten times as often.
"""

import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

import pytest

from tests.support.e2e.controllers import Controllers
from tests.support.e2e.daemon import Daemon

WITHOUT_CONTROLLERS = pytest.mark.parametrize("has_controllers", [False], ids=["scheduler alone"])
"""For a test of the chart with `controller_enable: false`."""
WITH_AND_WITHOUT_CONTROLLERS = pytest.mark.parametrize(
    "has_controllers", [True, False], ids=["chart", "scheduler alone"]
)
"""For a test of pods without a PodGroup: the controllers create one for them, and the scheduler alone does not."""


class Installation:
    """The processes of one test. The controllers start before the first scheduler, unless they have no kubeconfig.

    They are forks of a loaded process, unless `is_forked` is false.
    `close` ends all of them and prints their logs, which pytest shows if the test has failed.
    """

    def __init__(self, scheduler_kubeconfig: Path, controllers_kubeconfig: Path | None, is_forked: bool = True) -> None:
        self.controllers_flags: tuple[str, ...] = ()
        self._is_forked = is_forked
        self._scheduler_kubeconfig = scheduler_kubeconfig
        self._controllers_kubeconfig = controllers_kubeconfig
        self._controllers: Controllers | None = None
        self._has_scheduler = False
        self._running = ExitStack()

    def start(self, *flags: str, ready: str = "/readyz", kubeconfig: Path | None = None, **options) -> Daemon:
        """Start a replica of the scheduler with further flags, and wait until it answers the path `ready`.

        A standby is ready too, so the first replica is also given the time to become the leader.
        """
        if self._controllers is None and self._controllers_kubeconfig is not None:
            self._start_controllers()
        scheduler = self._running.enter_context(
            closing(Daemon(kubeconfig or self._scheduler_kubeconfig, *flags, is_forked=self._is_forked, **options))
        )
        self._running.callback(_print_log, f"scheduler {scheduler.pid}", scheduler)
        scheduler.wait_until(ready)
        if ready == "/readyz" and not self._has_scheduler:
            scheduler.wait_until("/jobs")  # only the leader answers questions
            scheduler.wait_until(ready)
        self._has_scheduler = True
        return scheduler

    def close(self) -> None:
        """End every process. Fails if the controllers have ended by themselves or have logged a traceback."""
        with self._running:
            if self._controllers is not None:
                assert self._controllers.process.poll() is None, "the controllers have ended"
                assert "Traceback" not in self._controllers.log

    def restart_controllers(self) -> None:
        self._controllers.process.terminate()
        self._controllers.process.wait()
        self._start_controllers()

    def _start_controllers(self) -> None:
        folder = Path(self._running.enter_context(tempfile.TemporaryDirectory(prefix="vcsched-controllers-")))
        self._controllers = self._running.enter_context(
            closing(Controllers(self._controllers_kubeconfig, folder / "log", is_forked=self._is_forked))
        )
        self._running.callback(_print_log, "the controllers", self._controllers)
        self._controllers.start(*self.controllers_flags)


@contextmanager
def as_installed(kubeconfig: Path, *flags: str, has_controllers: bool = True, **options) -> Iterator[Daemon]:
    """Run the controllers and one scheduler against the embedded API server; yields the scheduler."""
    with closing(Installation(kubeconfig, kubeconfig if has_controllers else None)) as installation:
        yield installation.start(*flags, **options)


def _print_log(name: str, process: Daemon | Controllers) -> None:
    print(f"---- end of the log of {name}\n{process.log[-6000:]}")
