"""The signal that warns a job of its time limit, as Slurm's --signal does. `sh/warning.sh` sends it."""

import re
from collections.abc import Iterator
from typing import NamedTuple

import click

from vcsched.kube.workloads.outline import Obj

_SIGNALS = {  # by their numbers on Linux
    "1": "HUP", "2": "INT", "3": "QUIT", "6": "ABRT", "9": "KILL", "10": "USR1", "12": "USR2", "14": "ALRM",
    "15": "TERM", "18": "CONT", "23": "URG", "24": "XCPU",
}  # fmt: skip


class TimeSignal(NamedTuple):
    """The value of --signal: a signal that is sent `lead_s` seconds before the job's time limit.

    In a Slurm script, the signal goes to the tasks of `srun`, or to the script itself if `is_for_script`.
    """

    name: str
    lead_s: int
    is_for_script: bool


def parse(_: click.Context, __: click.Parameter, text: str | None) -> TimeSignal | None:
    """Read `[B:]SIGNAL[@SECONDS]`. Slurm's prefix R is about its reservations, and has no effect."""
    if text is None:
        return None
    found = re.fullmatch(r"(?:([RB]{1,2}):)?(?:SIG)?(\w+)(?:@([0-9]{1,6}))?", text.upper())
    if not found or (name := _SIGNALS.get(found[2], found[2])) not in _SIGNALS.values():
        raise click.BadParameter(f"{text!r} is no signal with the seconds before the time limit; write USR1@90")
    return TimeSignal(name, int(found[3] or 60), "B" in (found[1] or ""))


def signal_warnings(wanted: Obj) -> Iterator[str]:
    """Yield a warning if --signal would reach no process. `options.complete` must have run on `wanted`."""
    if not (signal := wanted.get("signal")):
        return
    if not wanted["time_s"]:
        yield "--signal is not sent, since the job has no time limit; give --time"
    elif signal.lead_s >= wanted["time_s"]:
        yield f"--signal is not sent, since the time limit is not above its {signal.lead_s} seconds; change one"
    elif (layout := wanted.get("layout")) and not (layout.calls_srun or signal.is_for_script):
        yield f"--signal goes only to the tasks of `srun`; for the script, write B:{signal.name}@{signal.lead_s}"
