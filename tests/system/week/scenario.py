"""What happens in a week: 21 nodes, four teams, their jobs and their mishaps.

It depends only on the seed, so that configurations and releases can be compared. A shorter week is its first days.
"""

import math
import random
from functools import partial
from typing import NamedTuple

from tests.system.week.clock import DAY, HOUR, MINUTE
from tests.system.week.objects import PRIORITIES
from tests.system.week.scaling.cloud import Pool


class Team(NamedTuple):
    weight: int
    cpu_per_gpu: int
    memory_gi_per_gpu: int
    models: tuple[str, ...]  # its jobs select one of these at random; "" is any


TEAMS = {
    "vision": Team(3, 7, 48, ("h100", "h100", "a100", "")),
    "nlp": Team(2, 4, 60, ("h100", "h100", "h100", "")),
    "speech": Team(2, 6, 32, ("a100", "a100", "h100", "")),
    "robots": Team(1, 4, 24, ("a100", "a100", "", "")),
}
SHAPES = {(1, 1): 30, (1, 2): 14, (1, 4): 12, (1, 8): 9, (2, 4): 4, (2, 8): 7, (4, 8): 3, (1, 0): 13, (4, 0): 8}
"""(pods, GPUs of each) -> percent of the jobs."""
JOBS_A_DAY = 110
POOLS = [Pool(f"h100-{zone}", 6, zones=(zone,), cpu=96, memory_gi=1024, boots_s=(120, 180, 240)) for zone in "ab"]
_MISSPELLED_MODEL = "H100"


def set_up(cluster, seed, days):
    """Add the nodes and teams to an empty cluster, and set a timer for each event."""
    _plan_week(cluster, random.Random(seed), days, _add_nodes(cluster.nodes), "one_rack")


def set_up_scaling(cluster, seed, days):
    """Set up a cluster whose H100s come from `POOLS`. Its gangs ask for one zone instead of one rack."""
    for number in range(8):
        cluster.nodes.add(f"a{number}", "a100", cpu=64, memory_gi=512, zone="ab"[number // 4])
    gpu_nodes = list(cluster.nodes.list())
    _add_cpu_nodes(cluster.nodes, zone="a")
    _plan_week(cluster, random.Random(seed), days, gpu_nodes, "one_zone")
    rng = random.Random(f"cloud {seed}")
    for day in range(days):
        _plan_cloud(cluster, rng, day)


def _plan_week(cluster, rng, days, gpu_nodes, topology):
    for name, team in TEAMS.items():
        cluster.add_team(name, team.weight, limits_protections=True)
    cluster.set_capability("robots", 32)
    for day in range(days):
        _plan_jobs(cluster, rng, day, topology)
        _plan_outage(cluster, rng, day, rng.choice(gpu_nodes))
        _plan_administration(cluster, rng, day)


def _add_nodes(nodes):
    """Add all nodes, and return the names of those with GPUs."""
    for number in range(8):
        nodes.add(f"h{number}", "h100", f"rack-h{number // 4}")
        nodes.add(f"a{number}", "a100", f"rack-a{number // 4}", cpu=64, memory_gi=512)
    gpu_nodes = list(nodes.list())
    _add_cpu_nodes(nodes)
    return gpu_nodes


def _add_cpu_nodes(nodes, zone=""):
    for number in range(4):
        nodes.add(f"c{number}", rack="rack-c", cpu=64, memory_gi=256, zone=zone)
    nodes.add("master", rack="rack-c", cpu=8, memory_gi=32, taint="node-role.kubernetes.io/control-plane", zone=zone)


def _moment(rng, day):
    return day * DAY + rng.triangular(0, DAY, 0.55 * DAY)


def _plan_jobs(cluster, rng, day, topology):
    activity = [team.weight * rng.choice((0.3, 1, 3)) for team in TEAMS.values()]
    for number, team in enumerate(rng.choices(list(TEAMS), activity, k=JOBS_A_DAY)):
        submit = partial(_submit, cluster, luck=rng.random(), after_s=rng.uniform(5 * MINUTE, 4 * HOUR))
        cluster.clock.after(
            _moment(rng, day), submit, f"{team}-{day}-{number}", team, _draw_job(rng, TEAMS[team], topology)
        )


def _submit(cluster, name, team, options, luck, after_s):
    """Submit a job. Later its user cancels 8 % of the jobs and all that cannot run, and suspends 4 % for two hours.

    Of the jobs with GPUs, 10 % are not preemptable or ask for a minimum run time of ten years. A quarter of those
    with one pod of 4 or 8 GPUs are arrays instead."""
    can_run = options["model"] != _MISSPELLED_MODEL and options["tolerates"]
    if luck > 0.75 and options["size"] == 1 and options["gpus"] >= 4 and can_run and not options["crashes"]:
        _submit_array(cluster, name, team, options, random.Random(luck))
        return
    if options["gpus"] and 0.2 < luck < 0.3:
        options |= {"is_protected": True} if luck < 0.25 and options["size"] == 1 else {"min_runtime_s": 3650 * DAY}
    job = cluster.submit(name, team, **options)
    if luck < 0.08 or not can_run:
        cluster.clock.after(after_s, cluster.cancel, job)
    elif luck < 0.12:
        cluster.clock.after(after_s, cluster.suspend, job)
        cluster.clock.after(after_s + 2 * HOUR, cluster.resume, job)


def _submit_array(cluster, name, team, options, rng):
    """Submit about the same work as twice as many tasks as the job has GPUs, each with one GPU."""
    gpus = options["gpus"]
    works_s = [int(options["work_s"] * rng.uniform(0.4, 0.6)) for _ in range(2 * gpus)]
    shared = {key: options[key] for key in ("model", "priority")}
    divided = {key: options[key] // gpus for key in ("gpus", "cpu", "memory_gi")}
    cluster.submit_array(name, team, works_s, estimate_s=int(0.6 * options["estimate_s"]), **shared, **divided)


def _draw_job(rng, team, topology):
    ((size, gpus),) = rng.choices(list(SHAPES), SHAPES.values())
    work_s, mistake = int(min(36 * HOUR, rng.lognormvariate(math.log(4 * HOUR), 1.0))), rng.random()
    return {
        "size": size,
        "gpus": gpus,
        "cpu": team.cpu_per_gpu * gpus or rng.choice((4, 8, 16, 30)),
        "memory_gi": team.memory_gi_per_gpu * gpus or 48,
        "model": (_MISSPELLED_MODEL if mistake < 0.015 else rng.choice(team.models)) if gpus else "",
        "tolerates": not (gpus and mistake > 0.99),
        topology: size > 1 and gpus == 8 and rng.random() < 0.4,
        "priority": rng.choices(list(PRIORITIES), (15, 77, 8))[0],
        "work_s": work_s,
        "estimate_s": int(work_s * rng.uniform(0.9, 2.5)) if rng.random() < 0.5 else 0,
        "annotated": rng.random() < 0.5,
        "failure_policy": rng.random() < 0.7,
        "crashes": rng.random() < 0.05,
        "timeout_s": rng.choice((0, 30 * MINUTE)) if size > 1 else 0,
    }


def _plan_outage(cluster, rng, day, node):
    """On three days in turn, a node dies, is drained, or loses a GPU."""
    nodes, at = cluster.nodes, _moment(rng, day)
    begin, end = (
        (nodes.fail, nodes.repair),
        (nodes.drain, nodes.uncordon),
        (partial(nodes.set_healthy_gpus, count=7), partial(nodes.set_healthy_gpus, count=8)),
    )[day % 3]
    cluster.clock.after(at, begin, node)
    cluster.clock.after(at + rng.uniform(2, 12) * HOUR, end, node)


def _plan_cloud(cluster, rng, day):
    """Each day a spot node goes, a zone is sold out for two hours, and a gang above the maximum waits for eight."""
    clock, cloud = cluster.clock, cluster.cloud

    def interrupt(luck):
        if names := [name for name, machine in cloud.machines.items() if machine.ready_at and not machine.is_marked]:
            cluster.autoscaler.interrupt(names[int(luck * len(names))])

    def submit_too_large():
        size = sum(pool.maximum for pool in POOLS) + 1
        clock.after(8 * HOUR, cluster.cancel, cluster.submit(f"huge-{day}", "vision", size=size, gpus=8, model="h100"))

    clock.after(_moment(rng, day), interrupt, rng.random())
    clock.after(_moment(rng, day), submit_too_large)
    clock.after(at := _moment(rng, day), cloud.sold_out.add, zone := rng.choice("ab"))
    clock.after(at + 2 * HOUR, cloud.sold_out.discard, zone)


def _plan_administration(cluster, rng, day):
    if day % 2:
        cluster.clock.after(_moment(rng, day), cluster.set_capability, "robots", rng.choice((32, 40, 48)))
        cluster.clock.after(_moment(rng, day), cluster.set_weight, "speech", rng.choice((2, 3)))
    if day % 3 == 1:
        cluster.clock.after(_moment(rng, day), cluster.restart_scheduler)
