"""Whether a team loses by sharing: each team alone on the nodes that it owns, then all teams in one cluster.

The trace is a week of github.com/microsoft/elasticflow-traces (MIT licence, copyright Microsoft Corporation).
`TEAMS` names its folder. `TEAMS_CONF` selects one of `CONFIGURATIONS`, or names a scheduler.conf.
"""

import csv
import os
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

import yaml
from msgspec.structs import replace

from benchmarks.figures import Figure, amount
from benchmarks.replay.waiting import SHIPPED
from benchmarks.teams_cost import FOLDER
from vcsched.answers.trials.conf_check import as_meant
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.history import HOUR_S, History
from vcsched.cli.replay.sources import read
from vcsched.cli.replay.workload import Workload
from vcsched.cli.text.user_files import read_configuration
from vcsched.conf.configuration import Configuration
from vcsched.framework.registry import Registry
from vcsched.kube.objects import Node, Queue
from vcsched.model.amounts import resources

CONFIGURATIONS = ("shipped", "reclaim", "gangreclaim")
PERIODS_S = (300.0, 290.0, 295.0, 305.0, 310.0)
"""The times between sessions. One different placement changes the rest of a replay, so a figure is the mean of all."""
LARGE_PODS = 4  # a gang's pods have 8 GPUs each


class Job(NamedTuple):
    """A job that has ended."""

    team: str
    pods: int
    delay_h: float


def teams() -> list[Figure]:
    """Delay, interruptions and work lost of teams that share a cluster, on a week of Microsoft's ElasticFlow traces."""
    names = [only] if (only := os.environ.get("TEAMS_CONF")) else CONFIGURATIONS
    configurations = {Path(name).name: as_meant(configuration_text(name), Registry()) for name in names}
    with (FOLDER / "teams.csv").open() as file:
        owned = {row["queue"]: int(row["nodes"]) for row in csv.DictReader(file)}
    whole = read(FOLDER / "jobs.csv.xz", None)
    nodes = [obj for obj in whole.cluster if type(obj) is Node]
    queues = [_owning(obj, owned.get(obj.metadata.name, 1), nodes[0]) for obj in whole.cluster if type(obj) is Queue]
    shipped = as_meant(SHIPPED.read_text(), Registry())
    alone: dict[str, Job] = {}
    for team, count in owned.items():
        own = [job for job in whole.arrivals if job.group and job.group.spec.queue == team]
        alone |= _play(whole._replace(cluster=[*nodes[:count], *queues], arrivals=own), shipped, PERIODS_S[0])[0]
    figures = _delays("alone", list(alone.values()))
    for name, configuration in configurations.items():
        plays = [_play(whole._replace(cluster=[*nodes, *queues]), configuration, period_s) for period_s in PERIODS_S]
        jobs = [job for by_name, _ in plays for job in by_name.values()]
        later = fmean(job.delay_h > alone[key].delay_h + 1 for by_name, _ in plays for key, job in by_name.items())
        evicts, numbers = configuration.may_evict, range(len(alone))
        lost = fmean(history.work_lost(numbers) for _, history in plays)
        figures += _delays(name, jobs, mean_h=3.5) if evicts else _delays(name, jobs, mean_h=3.0, large_h=10.0)
        figures += [
            amount(f"{name}: jobs over 1 h later than alone", "%", [100 * later], at_most=3 if evicts else None),
            amount(f"{name}: interruptions", "runs", [fmean(history.interruptions(numbers) for _, history in plays)]),
            amount(f"{name}: work lost", "%", [100 * lost], at_most=3 if evicts else None),
        ]
    return figures


def configuration_text(name: str) -> str:
    """Return one of `CONFIGURATIONS`, derived from the shipped one, or else the file of this name."""
    if name not in CONFIGURATIONS:
        return read_configuration(Path(name))
    conf = yaml.safe_load(SHIPPED.read_text())
    plugins = {plugin["name"]: plugin for tier in conf["tiers"] for plugin in tier["plugins"]}
    if name != "shipped":
        conf["actions"] = conf["actions"].replace("allocate", f"allocate, {name}")
        plugins["gang"]["enableReclaimable"] = False  # or it protects every job's minimum, which is the whole job
    if name == "gangreclaim":
        plugins["proportion"]["name"] = "capacity"
    return yaml.safe_dump(conf)


def _owning(queue: Queue, count: int, node: Node) -> Queue:
    """Return the queue with `count` such nodes as its `weight` and `deserved`."""
    offered = resources.amounts(node.status.allocatable)
    deserved = resources.quantities({name: count * each for name, each in offered.items() if name != "pods"})
    return replace(queue, spec=replace(queue.spec, weight=count, deserved=dict(deserved)))


def _play(workload: Workload, configuration: Configuration, period_s: float) -> tuple[dict[str, Job], History]:
    """Replay a workload to its end, and return its jobs by name and its history."""
    course, history = Course(workload, configuration, period_s=period_s), History(workload)
    for moved in course.run():
        history.take(moved)
    delays_s = course.delays_s()
    assert len(delays_s) == len(workload.arrivals), f"{len(workload.arrivals) - len(delays_s)} jobs never ended"
    jobs = {
        job.group.metadata.name: Job(job.group.spec.queue, len(job.pods), delays_s[number] / HOUR_S)
        for number, job in enumerate(workload.arrivals)
        if job.group
    }
    return jobs, history


def _delays(name: str, jobs: list[Job], mean_h: float | None = None, large_h: float | None = None) -> list[Figure]:
    """Return the mean delay of all jobs, of each team and of large gangs. `mean_h` and `large_h` are gates."""
    figures = [amount(f"{name}: mean delay", "h", [fmean(job.delay_h for job in jobs)], at_most=mean_h)]
    for team in sorted({job.team for job in jobs}):
        own = [job.delay_h for job in jobs if job.team == team]
        figures.append(amount(f"{name}: … of team {team}", "h", [fmean(own)]))
    if large := [job.delay_h for job in jobs if job.pods >= LARGE_PODS]:
        figures.append(amount(f"{name}: … of 32 GPUs or more", "h", [fmean(large)], at_most=large_h))
    return figures
