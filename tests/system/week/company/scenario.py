"""What happens in the company: 128 GPUs of three types, two departments, five teams, their jobs and services.

It depends only on the seed, so that configurations and releases can be compared. A shorter run is its first hours.
"""

import math
import random
from functools import partial
from typing import NamedTuple

from tests.system.week.clock import DAY, HOUR, MINUTE


class Team(NamedTuple):
    activity: int  # its part of the submissions
    models: tuple[str, ...]  # its jobs select one of these at random; "" is any
    largest: int  # the GPUs of its largest job


class Model(NamedTuple):
    team: str
    gpu_type: str
    gpus: int  # of each replica
    at_night: int  # replicas
    at_noon: int
    budget: dict[str, int]


TEAMS = {
    "llm": Team(4, ("h100", "h100", "h100", "a100"), 32),
    "vision": Team(4, ("a100", "a100", "h100", ""), 16),
    "labs": Team(2, ("a100", "l4", ""), 8),
    "ranking": Team(2, ("a100", "h100", ""), 16),
}
MODELS = {
    "chat": Model("serving", "h100", 2, 3, 8, {"maxUnavailable": 1}),
    "big": Model("serving", "a100", 4, 1, 2, {"minAvailable": 1}),
    "embed": Model("serving", "l4", 1, 4, 12, {"maxUnavailable": 2}),
    "rerank": Model("ranking", "a100", 1, 2, 6, {"maxUnavailable": 1}),
}
SHAPES = {(1, 1): 30, (1, 2): 18, (1, 4): 16, (1, 8): 16, (2, 4): 4, (2, 8): 11, (4, 8): 3}
"""(pods, GPUs of each) -> the weight among the jobs."""
JOBS_A_DAY = 60
_LARGEST_ON = {"l4": 4, "a100": 16}  # the GPUs of the largest job of a type
_UNDER_QUOTA = "vision"
_USER = "vcsched.io/user"


def set_up(cluster, seed, hours):
    """Add the nodes, queues and servers to an empty `CompanyCluster`, and set a timer for each event."""
    _add_nodes(cluster.nodes)
    _add_queues(cluster)
    rng, servers = random.Random(seed), {}
    for name, model in MODELS.items():
        pod = _pod(model.gpus) | {"model": model.gpu_type}
        servers[name] = cluster.add_server(name, model.team, model.at_night, model.budget, **pod)
    for number in range(6):
        _plan_notebook(cluster, rng, f"notebook-{number}", rng.uniform(MINUTE, 3 * HOUR))
    for number, team in enumerate(_draw_teams(rng, JOBS_A_DAY // 4)):  # the jobs of the evening before
        _plan_job(cluster, rng, f"{team}-eve-{number}", team, MINUTE)
    for day in range(math.ceil(hours * HOUR / DAY)):
        for name, server in servers.items():
            _plan_server(cluster, rng, day, server, MODELS[name])
        _plan_users(cluster, rng, day)
        _plan_administration(cluster, day)


def _add_nodes(nodes):
    for number in range(8):
        nodes.add(f"h{number}", "h100", f"rack-h{number // 4}")
    for number in range(6):
        nodes.add(f"a{number}", "a100", "rack-a", cpu=64, memory_gi=512)
    for number in range(4):
        nodes.add(f"l{number}", "l4", "rack-l", gpus=4, cpu=48, memory_gi=256)
    for number in range(2):
        nodes.add(f"c{number}", rack="rack-c", cpu=64, memory_gi=256)


def _add_queues(cluster):
    cluster.add_queue("research", gpus(h100=40, a100=32, l4=4), capability={"h100": 56})
    cluster.add_queue("llm", gpus(h100=32, a100=8), "research")
    cluster.add_queue("vision", gpus(h100=8, a100=16), "research", capability={"h100": 24})
    cluster.add_queue("labs", gpus(a100=8, l4=4), "research", capability={"": 24, "h100": 4})
    cluster.add_queue("product", gpus(h100=24, a100=16, l4=12), guarantee=gpus(h100=8, l4=4))
    cluster.add_queue("serving", gpus(h100=16, a100=8, l4=12), "product", guarantee=gpus(h100=8, l4=4))
    cluster.add_queue("ranking", gpus(h100=8, a100=8), "product", capability={"": 32})
    cluster.add_quota(_UNDER_QUOTA, 28)


def gpus(**by_type):
    """Return amounts of GPU types for a queue, with their sum as the amount of all GPUs."""
    return by_type | {"": sum(by_type.values())}


def _pod(count):
    return {"gpus": count, "cpu": 6 * count or 8, "memory_gi": 48 * count or 32}


def _moment(rng, day):
    return day * DAY + rng.triangular(0, DAY, 0.55 * DAY)


def _plan_server(cluster, rng, day, server, model):
    """A server follows the load of the day, and on most days gets a rolling update in working hours."""
    peak = rng.uniform(0.8, 1.25) * (model.at_noon - model.at_night)
    for hour in range(0, 24, 2):
        replicas = round(model.at_night + peak * math.sin(math.pi * hour / 24) ** 2)
        cluster.clock.after(day * DAY + hour * HOUR + rng.uniform(1, HOUR), server.scale, replicas)
    if rng.random() < 0.6:
        cluster.clock.after(day * DAY + rng.uniform(9, 17) * HOUR, server.roll)


def _plan_users(cluster, rng, day):
    for number in range(2):
        _plan_notebook(cluster, rng, f"notebook-{day}-{number}", _moment(rng, day))
        _plan_sweep(cluster, rng, f"{day}-sweep{number}", _moment(rng, day))
    for number, team in enumerate(_draw_teams(rng, JOBS_A_DAY)):
        _plan_job(cluster, rng, f"{team}-{day}-{number}", team, _moment(rng, day))
    for name, team in TEAMS.items():  # each team has one urgent job in working hours
        options = _pod(4 if name == "labs" else 8) | {"model": team.models[0], "priority": "high", "work_s": HOUR}
        submit = partial(cluster.submit, f"{name}-{day}-urgent", name, annotations=_draw_user(rng), **options)
        cluster.clock.after(day * DAY + rng.uniform(10, 17) * HOUR, submit)


def _plan_notebook(cluster, rng, name, at):
    team = rng.choice(list(TEAMS))
    options = {"model": rng.choice(list(filter(None, TEAMS[team].models))), "is_protected": rng.random() < 0.5}
    cluster.clock.after(
        at, partial(cluster.add_notebook, name, team, annotations=_draw_user(rng), **_pod(1), **options)
    )


def _plan_sweep(cluster, rng, name, at):
    """One user submits twelve Jobs of one GPU at once."""
    team = rng.choice(list(TEAMS))
    options = {"model": rng.choice(TEAMS[team].models), "estimate_s": 4 * HOUR * (rng.random() < 0.6), **_pod(1)}
    for number in range(12):
        own = {"work_s": int(rng.uniform(1, 4) * HOUR), "annotations": {_USER: "sweeper"}}
        cluster.clock.after(at, partial(cluster.submit, f"{team}-{name}-{number}", team, **options, **own))


def _plan_job(cluster, rng, name, team, at):
    """A quarter of the jobs are vcjobs, and a tenth are pipelines. Gangs under the quota wait without pods."""
    options, luck = _draw_job(rng, TEAMS[team]), rng.random()
    if luck < 0.25:
        submit = cluster.submit_vcjob
    elif luck < 0.35:
        submit = partial(_submit_pipeline, cluster)
    else:
        submit = partial(cluster.submit, is_deferred=team == _UNDER_QUOTA and options["size"] > 1)
    cluster.clock.after(at, partial(submit, name, team, **options))


def _submit_pipeline(cluster, name, team, **options):
    """Submit a preparation on CPUs, the job itself, and an evaluation on one GPU, which run one after the other."""
    short = {"size": 1, "work_s": 20 * MINUTE, "estimate_s": 30 * MINUTE}
    cluster.submit(f"{name}-prep", team, **options | short | _pod(0) | {"model": ""})
    cluster.submit(name, team, is_deferred=True, after=f"{name}-prep", **options)
    cluster.submit(f"{name}-eval", team, is_deferred=True, after=name, **options | short | _pod(1))


def _draw_teams(rng, count):
    return rng.choices(list(TEAMS), [team.activity * rng.choice((0.5, 1, 2)) for team in TEAMS.values()], k=count)


def _draw_user(rng):
    return {_USER: rng.choice(("ada", "ada", "bo", "cy"))}


def _draw_job(rng, team):
    model = rng.choice(team.models)
    largest = min(team.largest, _LARGEST_ON.get(model, team.largest))
    shapes = {shape: weight for shape, weight in SHAPES.items() if math.prod(shape) <= largest}
    ((size, count),) = rng.choices(list(shapes), shapes.values())
    work_s = int(min(30 * HOUR, rng.lognormvariate(math.log(3.5 * HOUR), 0.9)))
    return _pod(count) | {
        "size": size,
        "model": model,
        "annotations": _draw_user(rng),
        "priority": rng.choices(("low", "normal", "high"), (20, 72, 8))[0],
        "work_s": work_s,
        "estimate_s": int(work_s * rng.uniform(1.05, 2.0)) if rng.random() < 0.6 else 0,
    }


def _plan_administration(cluster, day):
    """On every third day, half of the H100s are maintained from 12:00 to 15:00, with three hours' notice.

    On the day after, the scheduler restarts.
    """
    if day % 3 == 0:
        for node in "h4", "h5", "h6", "h7":
            cluster.clock.after(day * DAY + 9 * HOUR, cluster.maintain, node, 3 * HOUR, 3 * HOUR)
    if day % 3 == 1:
        cluster.clock.after(day * DAY + 9 * HOUR + 7, cluster.restart_scheduler)
