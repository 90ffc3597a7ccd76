"""What there is to run, by suite and name. Each entry is a function without arguments that gives figures."""

from __future__ import annotations

from collections.abc import Callable

from benchmarks.campus import measure as campus
from benchmarks.campus import memory, questions
from benchmarks.figures import Figure
from benchmarks.measures import (
    atonce,
    binds,
    decode,
    divided,
    endtoend,
    hopeless,
    idle,
    numa,
    packing,
    queues,
    quiet,
    session,
    start,
    vcjobs,
    victims,
    volumes,
)
from benchmarks.replay import command as replay
from benchmarks.replay import waiting

Benchmark = Callable[[], list[Figure]]

SUITES: dict[str, dict[str, Benchmark]] = {
    "quick": {
        "placements": session.placements,
        "different": session.different,
        "mixed": session.mixed,
        "fresh-gang": session.fresh_gang,
        "idle": idle.middle,
        "hopeless": hopeless.hopeless,
        "preempt": victims.preempt,
        "reclaim": victims.reclaim,
        "numa": numa.numa,
        "volumes": volumes.volumes,
        "decode": decode.decode,
        "binds": binds.binds,
        "campus": campus.small,
        "shipped": campus.small_shipped,
        "questions": questions.small,
        "replay": replay.some_hours,
    },
    "campus": {
        "capacity": campus.capacity,
        "short-backlog": campus.short_backlog,
        "proportion": campus.proportion,
        "drf": campus.hierarchical_drf,
        "reference": campus.reference,
        "large": campus.large,
        "shipped": campus.shipped,
        "memory": memory.memory,
        "questions": questions.large,
    },
    "full": {
        "idle-large": idle.large,
        "queues": queues.tree,
        "claims": volumes.claims,
        "quiet": quiet.quiet,
        "divided": divided.divided,
        "start": start.start,
    },
    "packing": {
        "packing": packing.one_seed,
        "packing-all": packing.all_seeds,
    },
    "trace": {"waiting": waiting.waiting},
    "replay": {"openb": replay.openb, "month": replay.month},
    "e2e": {"at-once": atonce.at_once, "vcjobs": vcjobs.vcjobs, **endtoend.SCENARIOS},
}
LONG = {"packing-all", "vcjobs"}  # run only if asked for
