"""Sentences that explain a shortage of resources, with numbers for the whole gang that a user can check.

The owner of a pending job wants to know what the gang needs, how much there is, and who uses it. Queue limits,
admission and node capacity are all explained here, so that the same obstacle always gets the same words.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from itertools import islice
from typing import TYPE_CHECKING

from vcsched.kube.keys import PODS
from vcsched.model import readiness
from vcsched.model.amounts.resources import CPU, human, in_order, rank
from vcsched.model.job_names import kind_and_name
from vcsched.model.waiting.notes import ANY, LIMIT, NO_ROOM, SHARE, UNFIT, Why

if TYPE_CHECKING:
    from vcsched.cache.holdings import ResourceUsage
    from vcsched.model.amounts.limits import Excess
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request


@dataclass(slots=True)
class Needs:
    """The resources that a job needs to start or to grow. `who` is the subject for sentences, such as "this gang"."""

    who: str
    amounts: dict[str, float]


def needs_of(job: Job) -> Needs:
    """Return what a job needs: `minResources` before admission, otherwise the requests of the pods missing from its
    minimum, or of one more pod."""
    missing = job.min_available - readiness.ready(job.counts)
    who = "one more pod" if missing <= 0 else "this gang" if job.min_available > 1 else "this pod"
    if job.pending_phase and job.min_resources:
        return Needs(who, {name: amount for name, amount in job.min_resources.items() if name != PODS})
    amounts: dict[str, float] = {}
    requests: dict[Request, int] = {}
    for task in islice(job.pending.values(), max(missing, 1)):
        requests[task.request] = requests.get(task.request, 0) + 1
    for request, pods in requests.items():
        for name, amount in request.by_name.items():
            if amount and name != PODS:
                amounts[name] = amounts.get(name, 0.0) + amount * pods
    return Needs(who, amounts)


def over_limit(queue: str, found: Iterable[Excess], needs: Needs) -> Why:
    """Explain that a queue's capability is too low: `queue q may use cpu 4 (3 taken); this gang needs 2: raise its
    …`."""
    found = list(found)
    most = ", ".join(
        f"{e.name} {human(e.name, e.limit)}" + (f" ({human(e.name, e.taken)} taken)" if e.taken > 0 else "")
        for e in found
    )
    asked = ", ".join(f"{e.name} {human(e.name, e.asked)}" for e in found)
    if len(found) == 1:
        asked = human(found[0].name, found[0].asked)
    more = ", ".join(f"{e.name} {human(e.name, e.missing)}" for e in found)
    return Why(LIMIT, f"queue {queue} may use {most}; {needs.who} needs {asked}: raise its capability by {more}")


def over_share(queue: Queue, excess: Excess, needs: Needs) -> Why:
    """Explain that a queue has used its fair share, and that the free resources are for other queues."""
    if queue.weight <= 0 and excess.limit <= 0:
        return Why(SHARE, f"queue {queue.name} has weight 0 and so no share of the cluster: give it a weight", "weight")
    name, held, share, asked = excess
    used = f"{name} {human(name, held)} of {human(name, share)} used"
    need = f"{needs.who} needs {human(name, asked)}"
    return Why(SHARE, f"queue {queue.name} has its share: {used}; {need}, and the rest is for other queues", ANY)


def guaranteed_away(
    queue: str, excess: Excess, needs: Needs, guarantees: Mapping[str, float], besides: str = ""
) -> Why | None:
    """Explain that the free resources are guaranteed to other queues. Returns None if no other queue has a
    guarantee. `besides` says what else takes them."""
    others = {name: amount for name, amount in guarantees.items() if amount > 0 and name != queue}
    if not others:
        return None
    name, held, most, asked = excess
    whom = f"queue {next(iter(others))}"
    if len(others) > 1:
        whom = f"{len(others)} queues, most to {max(others, key=lambda other: others[other])}"
    taken = f" ({human(name, held)} taken)" if held > 0 else ""
    text = f"queue {queue} may use {name} {human(name, most)}{taken}, as the rest is guaranteed to {whom}{besides}"
    if most <= 0:
        text = f"queue {queue} may use no {noun(name)}, as all of it is guaranteed to {whom}{besides}"
    return Why(SHARE, f"{text}; {needs.who} needs {human(name, asked)}", "guarantee")


def promised_away(excess: Excess, needs: Needs) -> Why:
    """Explain that the cluster's resources are in use or reserved for admitted jobs; `excess.limit` is its total."""
    name, taken, total, asked = excess
    text = f"{name} {human(name, taken)} of {human(name, total)} used or promised to jobs admitted before"
    return Why(NO_ROOM, f"{text}; {needs.who} needs {human(name, asked)}", ANY)


def dearest(found: Iterable[Excess]) -> Excess:
    """Return the excess to report: that of a device before those of memory and CPU."""
    return max(found, key=lambda excess: rank(excess.name))


def lack_of_nodes(holdings: ResourceUsage, job: Job, needs: Needs) -> Why | None:
    """Explain that the nodes lack a resource, are too small, or together have too little free. Returns None if none of
    these is the case."""
    return _nowhere(holdings, needs) or _too_large(holdings, job) or _no_room(holdings, job, needs)


def only_unusable(holdings: ResourceUsage, needs: Needs, unusable: Mapping[str, float]) -> Why | None:
    """Explain that too little is free apart from the `unusable` amounts on tainted nodes, or return None."""
    for name in _dearest_first(needs.amounts):
        asked, idle = needs.amounts[name], unusable.get(name, 0.0)
        if idle > 0 and asked > holdings.free(name) - idle:
            free = f"{name} {human(name, holdings.free(name))} free, {human(name, idle)} of it"
            return Why(NO_ROOM, f"{free} on cordoned or tainted nodes; {needs.who} needs {human(name, asked)}", ANY)
    return None


def _nowhere(holdings: ResourceUsage, needs: Needs) -> Why | None:
    """Explain that no node offers a needed resource, or return None."""
    missing = [name for name, amount in needs.amounts.items() if amount and not holdings.total(name)]
    if not missing:
        return None
    if not holdings.total(CPU):
        return Why(UNFIT, "there is no node")
    return Why(UNFIT, f"no node offers {', '.join(missing)}; add one that does")


def _too_large(holdings: ResourceUsage, job: Job) -> Why | None:
    """Explain that a pod requests more than any one node has, or return None."""
    requests: dict[Request, str] = {}
    for task in job.pending.values():
        requests.setdefault(task.request, task.name)
    for request, pod in requests.items():
        if holdings.is_offered(request):
            continue
        for name in _dearest_first(request.by_name):
            asked, most = request.by_name[name], holdings.largest_node(name)
            if asked > most:
                text = f"pod {pod} asks {name} {human(name, asked)}; the largest node has {human(name, most)}"
                return Why(UNFIT, f"{text}: it can never start as it is", "size")
        every = ", ".join(f"{name} {human(name, request.by_name[name])}" for name in in_order(request.by_name))
        return Why(UNFIT, f"pod {pod} asks {every}; no node has all of it: it can never start as it is", "size")
    return None


def _no_room(holdings: ResourceUsage, job: Job, needs: Needs) -> Why | None:
    """Explain that all nodes together have too little of a resource, in total or free, or return None."""
    short = [name for name, asked in needs.amounts.items() if asked > holdings.free(name) and name != PODS]
    if not short:
        return None
    name = max(short, key=rank)
    asked, total, free = needs.amounts[name], holdings.total(name), holdings.free(name)
    need = f"{needs.who} needs {human(name, asked)}"
    if asked > total:
        return Why(UNFIT, f"all nodes together have {name} {human(name, total)}; {need}: add nodes", "cluster")
    head = f"no {noun(name)} is free"
    if free > 0:
        many = f"{noun(name)}s" if noun(name).isupper() else name
        head = f"{human(name, free)} of {human(name, total)} {many} free"
    return Why(NO_ROOM, f"{head}: {_users(holdings, job, name, total)}; {need}", ANY)


def _users(holdings: ResourceUsage, job: Job, name: str, total: float) -> str:
    """Say who uses a resource: the job that holds at least half of what is used, or else the number of jobs."""
    held = holdings.held(name)
    if held.largest is not None and 2 * held.most >= held.used:
        return f"{named(held.largest, job)} uses {human(name, held.most)} of {human(name, total)}"
    if held.jobs:
        who = "1 job uses" if held.jobs == 1 else f"{held.jobs:,} jobs use"
        return f"{who} {human(name, held.used)} of {human(name, total)}"
    if terminating := holdings.terminating(name):
        return f"terminating pods use {human(name, terminating)} of {human(name, total)}"
    return f"pods outside the queues, such as system pods, use {human(name, held.used)} of {human(name, total)}"


def named(holder: Job, job: Job) -> str:
    """Return how to refer to `holder` in a message for `job`. A job of another namespace is not named."""
    if holder.namespace != job.namespace:
        return f"a job of queue {holder.queue_name}"
    kind, name = kind_and_name(holder)
    return f"pod {name}" if kind == "Pod" else name


def noun(name: str) -> str:
    """Return the name of a resource for use in a sentence, such as "GPU"."""
    return "GPU" if name.endswith("/gpu") else "CPU" if name == CPU else name


def _dearest_first(names: Iterable[str]) -> list[str]:
    """Return the resource names without `pods`, devices first: of several shortages, users care about those most."""
    return [name for name in reversed(in_order(names)) if name != PODS]
