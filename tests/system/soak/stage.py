"""The API server and two replicas of the scheduler, which are started again whenever they end."""

import contextlib
import signal
from collections import Counter
from pathlib import Path
from typing import Any, Protocol

import psutil

from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.e2e.daemon import Daemon
from tests.system.e2e.both_stages.survival import SHORT_LEASE
from tests.system.soak.script import PLUGINS, QUIET
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace

FAILED = "a session failed", "the scheduler failed"


class Server(Protocol):
    """What a soak needs of an API server."""

    admin: Path
    scheduler: Path

    def fault(self, rule: dict[str, Any]) -> None:
        """Put a fault in force."""

    def calm(self) -> None:
        """Lift all faults."""

    def restart(self, down_s: float) -> None:
        """Be gone for so long."""

    def close(self) -> None:
        """The end."""


class Embedded:
    """The simulator, with its faults and its kubelets."""

    def __init__(self, folder: Path) -> None:
        self._reserved = reserve_ports(1)  # while it restarts nobody else is given its port
        pace = Pace(start_s=0.05, stop_s=0.5)
        self._server = ApiServer(settings=Settings(port=ports_of(self._reserved)[0], pace=pace)).start()
        self.admin = self.scheduler = self._server.write_kubeconfig(folder / "kubeconfig")

    def fault(self, rule: dict[str, Any]) -> None:
        """Put a fault in force."""
        self._server.fault(**rule)

    def calm(self) -> None:
        """Lift all faults."""
        self._server.call(lambda simulation: simulation.faults.clear())

    def restart(self, down_s: float) -> None:
        """Be gone for so long."""
        self._server.restart(down_s)

    def close(self) -> None:
        """The end."""
        self._server.stop()
        self._reserved[0].close()


class Replica:
    """One scheduler, started again when it has ended. `ended` counts exit codes."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self.ended: Counter[int] = Counter()
        self.failed_sessions: list[str] = []
        self.daemon = self._start()

    def _start(self) -> Daemon:
        stage = self._stage
        flags = (*SHORT_LEASE, f"--plugins-dir={stage.plugins}")
        return Daemon(stage.server.scheduler, *flags, configuration=stage.configuration)

    def look(self) -> None:
        """Start it again if it has ended."""
        if (code := self.daemon.exit_code) is not None:
            self.ended[code] += 1
            self.close()
            self.daemon = self._start()

    def processes(self) -> dict[str, psutil.Process]:
        """The daemon and, if it is there, the process that speaks for it."""
        with contextlib.suppress(psutil.NoSuchProcess):
            daemon = psutil.Process(self.daemon.pid)
            return dict(zip(("daemon", "io"), (daemon, *daemon.children()), strict=False))
        return {}

    def send(self, part: str, name: str) -> None:
        """Send a signal to the daemon or its "io" process."""
        if part in (found := self.processes()):
            with contextlib.suppress(psutil.NoSuchProcess):
                found[part].send_signal(signal.Signals[name])

    def close(self) -> None:
        """The end; keeps what the log says of sessions that failed."""
        for process in self.processes().values():
            with contextlib.suppress(psutil.NoSuchProcess):
                process.send_signal(signal.SIGCONT)
        log = self.daemon.log
        (self._stage.folder / f"scheduler-{self.daemon.pid}.log").write_text(log)
        self.failed_sessions += [log[at : at + 3000] for text in FAILED for at in _places(log, text)]
        self.daemon.close()


class Stage:
    """Everything that runs."""

    def __init__(self, folder: Path, server: Server) -> None:
        self.folder = folder
        self.server = server
        self.configuration = QUIET
        self.plugins = folder / "plugins"
        self.plugins.mkdir()
        self.edit_plugin(PLUGINS[0])
        self.replicas = [Replica(self) for _ in range(2)]

    def configure(self, text: str) -> None:
        """Change `scheduler.conf` of both replicas, and of those to come."""
        self.configuration = text
        for replica in self.replicas:
            replica.daemon.configure(text)

    def edit_plugin(self, text: str) -> None:
        """Replace the file of the plugin `moody`."""
        new = self.plugins / ".moody"
        new.write_text(text)
        new.rename(self.plugins / "moody.py")

    def close(self) -> None:
        """The end."""
        for replica in self.replicas:
            replica.close()
        self.server.close()


def _places(text: str, what: str) -> list[int]:
    found, at = [], text.find(what)
    while at >= 0:
        found.append(at)
        at = text.find(what, at + 1)
    return found
