"""One soak from its seed to its report: the storm, the world left alone, and room for all."""

import shutil
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from tests.support.e2e.api import Api
from tests.system.soak.checker import Checker
from tests.system.soak.director import Director
from tests.system.soak.real import Real
from tests.system.soak.script import COMPLETE_WITHIN_S, Script, room_for
from tests.system.soak.stage import Embedded, Stage
from tests.system.soak.vitals import COLUMNS, Vitals

PART_GRACE_S = 3.0 * COMPLETE_WITHIN_S  # a new process begins to count again
SETTLE_S = 5.0 + COMPLETE_WITHIN_S  # how long the scheduler may evict after the last change of the world
WATCH_S = 15.0  # after that nobody goes
ROOM_WITHIN_S = 60.0
LOOK_S = 0.1


@dataclass
class Report:
    """Counts that must be 0, the sentences behind them, and what else was seen."""

    found: dict[str, list[str]]
    seen: dict[str, str]

    @property
    def counts(self) -> dict[str, int]:
        """How many of each."""
        return {name: len(cases) for name, cases in self.found.items()}

    def __str__(self) -> str:
        lines = [f"{count:6}  {name}" for name, count in self.counts.items()]
        lines += ["", *(f"{name}: {text}" for name, text in self.seen.items())]
        for name, cases in self.found.items():
            if cases:
                lines += ["", f"{name}:", *(f"  {case}" for case in cases[:10])]
        return "\n".join(lines)

    def verdict(self) -> str:
        """All in one line."""
        wrong = [f"{count} {name}" for name, count in self.counts.items() if count]
        return "; ".join(wrong) or "every count is 0"


class Soak:
    """The parts of a soak, connected."""

    def __init__(self, folder: Path, seed: int, seconds: float, nodes: int, *, real: bool) -> None:
        self.script = Script(seed, seconds, nodes)
        self.stage = Stage(folder, (Real if real else Embedded)(folder))
        self.api = Api(self.stage.server.admin)
        self.checker = Checker(PART_GRACE_S)
        self.director = Director(self.api, self.stage, self.checker)
        self.began = time.monotonic()
        self.vitals = [Vitals(replica) for replica in self.stage.replicas]
        for cluster_state in (self.checker.nodes, self.checker.groups, self.checker.pods):
            self.api.spawn(cluster_state.follow(self.api))

    def storm(self) -> None:
        """Play the script."""
        self.director.bring(self.script.objects)
        began = time.monotonic()
        for step in self.script.steps:
            self.go_on(lambda step=step: time.monotonic() - began >= step.at_s)
            getattr(self.director, step.do)(*step.given)

    def leave_alone(self) -> list[str]:
        """Lift the faults and change nothing more; who is evicted once everybody has had time to settle?"""
        self.stage.server.calm()
        watch_from = time.monotonic() + SETTLE_S
        self.go_on(lambda: time.monotonic() > watch_from + WATCH_S)
        return [who for at, who in self.checker.evictions.values() if at > watch_from]

    def make_room(self) -> list[str]:
        """Room for all; who waits still is lost."""
        self.director.bring(list(room_for(len(self.checker.waiting()) // 8 + 1)))
        give_up = time.monotonic() + ROOM_WITHIN_S
        self.go_on(lambda: not self.checker.waiting() or time.monotonic() > give_up)
        return [f"{key}: {self.checker.why(key)}" for key in self.checker.waiting()]

    def go_on(self, until: Callable[[], bool]) -> None:
        """Look after everything until it is true."""
        while not until():
            self.director.look_after_pods()
            self.api.call(self._look_at_gangs())
            for replica, vitals in zip(self.stage.replicas, self.vitals, strict=True):
                replica.look()
                vitals.look()
            time.sleep(LOOK_S)

    async def _look_at_gangs(self) -> None:
        """On the thread of the watches."""
        self.checker.look_at_gangs()


def soak(seconds: float, seed: int, nodes: int, *, real: bool = False) -> Report:
    """Run one, `real` on a real control plane. The logs of all schedulers are kept if a count is not 0."""
    folder = Path(tempfile.mkdtemp(prefix="vcsched-soak-"))
    one = Soak(folder, seed, seconds, nodes, real=real)
    try:
        one.storm()
        failed = one.leave_alone()
        lost = one.make_room()
    finally:
        one.stage.close()
        one.api.close()
    if not one.checker.binds:
        raise RuntimeError(f"nothing was bound, so nothing was tested; the logs are in {folder}")
    report = _report(one, failed, lost)
    if any(report.counts.values()):
        report.seen["logs"] = str(folder)
    else:
        shutil.rmtree(folder)
    return report


def _report(one: Soak, failed: list[str], lost: list[str]) -> Report:
    checker, replicas = one.checker, one.stage.replicas
    found = {
        "pods bound twice": checker.twice,
        "pods lost": lost,
        "nodes overfilled": checker.overfilled,
        "gangs bound in part beyond the grace": checker.in_part,
        "evictions in a world left alone": failed,
        "sessions above 1 s of CPU": [case for each in one.vitals for case in each.long_sessions],
        "sessions that failed": [case for each in replicas for case in each.failed_sessions],
        "processes that grew": [case for each in one.vitals for case in each.grown()],
    }
    seen = {"binds": str(checker.binds), "evictions": str(len(checker.evictions)), "steps": str(len(one.script.steps))}
    for number, (replica, vitals) in enumerate(zip(replicas, one.vitals, strict=True)):
        ended = ", ".join(f"{times} × {code}" for code, times in replica.ended.items())
        seen[f"replica {number}"] = f"{vitals.summary()}; ended with {ended or 'the soak'}"
    now = time.monotonic()
    rows = [
        f"\n  replica {number} {part:6}{row}"
        for number, vitals in enumerate(one.vitals)
        for part, row in vitals.memory_over(one.began, now).items()
    ]
    seen["memory"] = f"the most MiB in each {(now - one.began) / COLUMNS:.0f} s{''.join(rows)}"
    return Report(found, seen)
