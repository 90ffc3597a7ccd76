"""What there is to run, by suite and name. Each entry is a function without arguments that gives figures."""

from collections.abc import Callable

from benchmarks import small, startup, teams_cost
from benchmarks.campus import measure as campus
from benchmarks.campus import memory, questions, restricted
from benchmarks.cloud import live
from benchmarks.cloud import measure as cloud
from benchmarks.cloud import questions as cloud_questions
from benchmarks.figures import Figure
from benchmarks.measures import (
    atonce,
    beside,
    binds,
    decode,
    devices,
    divided,
    endtoend,
    history,
    hopeless,
    idle,
    lone_pod,
    numa,
    owners,
    packing,
    plugins,
    queues,
    quiet,
    session,
    sharing,
    start,
    topology,
    vcjobs,
    victims,
    volumes,
)
from benchmarks.replay import command as replay
from benchmarks.replay import teams, waiting
from benchmarks.worlds import measure as worlds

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
        "devices": devices.devices,
        "vgpu": sharing.vgpu,
        "decode": decode.decode,
        "binds": binds.binds,
        "campus": campus.small,
        "shipped": campus.small_shipped,
        "restricted": restricted.restricted,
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
    "worlds": {
        "serving": worlds.serving,
        "spark": worlds.spark,
        "ci": worlds.ci,
        "giants": worlds.giants,
        "backlog": worlds.backlog,
        "backlog-growth": worlds.backlog_growth,
        "sized": worlds.sized,
        "sized-evict": worlds.sized_evict,
        "churn": worlds.churn,
    },
    "cloud": {"shipped": cloud.shipped, "evict-pods": cloud.evict_pods, "evict-gangs": cloud.evict_gangs},
    "answers": {"trials": cloud_questions.questions, "live": live.live},
    "check": {"campus": campus.small_shipped, "cloud": small.cloud, "serving": small.serving, "backlog": small.backlog},
    "full": {
        "idle-large": idle.large,
        "queues": queues.tree,
        "claims": volumes.claims,
        "plugins": plugins.plugins,
        "quiet": quiet.quiet,
        "divided": divided.divided,
        "start": start.start,
        "owners": owners.owners,
        "history": history.history,
    },
    "topology": {
        "placement": topology.placement,
        "unused": topology.unused,
        "hopeless": topology.hopeless,
        "gang-reclaim": topology.gang_reclaim,
    },
    "packing": {
        "packing": packing.one_seed,
        "packing-all": packing.all_seeds,
        "packing-shares": sharing.mixes,
    },
    "trace": {"waiting": waiting.waiting, "teams": teams.teams},
    "replay": {"openb": replay.openb, "month": replay.month, "teams-cost": teams_cost.teams},
    "e2e": {
        "startup": startup.startup,
        "lone-pod": lone_pod.lone_pod,
        "at-once": atonce.at_once,
        "vcjobs": vcjobs.vcjobs,
        "beside": beside.plain,
        "topology-real": beside.in_racks,
        "devices-real": devices.beside_kube_scheduler,
        **endtoend.SCENARIOS,
    },
}
LONG = {"packing-all", "packing-shares", "vcjobs"}  # run only if asked for
