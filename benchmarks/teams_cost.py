"""The CPU time of a replay of teams that share a cluster; `replay.teams` measures their delays.

The trace is from github.com/microsoft/elasticflow-traces (MIT licence, copyright Microsoft Corporation).
`TEAMS` names its folder.
"""

import os
from pathlib import Path

from benchmarks.figures import Figure, Watch, amount, duration
from benchmarks.replay.waiting import SHIPPED
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import read
from vcsched.conf.reader import parse

FOLDER = Path(os.environ.get("TEAMS") or Path(__file__).parents[2] / "shared" / "traces" / "teams")
DAYS = 4


def teams() -> list[Figure]:
    """The first four days of four teams on 51 nodes, with reclaim of whole gangs and sessions 60 s apart."""
    conf = SHIPPED.read_text().replace("allocate,", "allocate, reclaim,")
    conf = conf.replace("- name: gang\n", "- name: gang\n    enableReclaimable: false\n")
    course, watch = Course(read(FOLDER / "jobs.csv.xz", None), parse(conf), period_s=60.0), Watch()
    with watch.measure():
        moves = sum(1 for _ in course.run(DAYS * 86_400.0))
    return [duration("four days", watch.laps), amount("moves of pods", "moves", [moves])]
