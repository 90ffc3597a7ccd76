"""Explains why a job does not fit the free resources of its usable nodes, with numbers that a user can check."""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.amounts.resources import costliest_first, human
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import counted, named, unit, units
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.cache.sums.usage import ResourceUsage
    from vcsched.model.job import Job
    from vcsched.model.waiting.notes import Why
    from vcsched.reporting.supply import JobDemand, PodKind, Supply, UsableNodes


def shortage(supply: Supply, demand: JobDemand) -> Why | None:
    """Return a reason if a job does not fit the free resources, or None.

    The reason names a resource of which too little is free, in total or on single nodes. Devices such as GPUs are
    checked before memory and CPU.
    """
    amounts = demand.needs.amounts
    names = costliest_first(amounts)
    short = next((name for name in names if amounts[name] > supply.free(demand.nodes_for(name), name)), "")
    if not short or short != names[0]:
        for kind in demand.kinds:
            if supply.slots(kind).total < kind.count and (why := _scattered(supply, demand, kind, short)) is not None:
                return why
    return _in_sum(supply, demand, short) if short else None


def _in_sum(supply: Supply, demand: JobDemand, name: str) -> Why:
    nodes, needs = demand.nodes_for(name), demand.needs
    facts, free = _facts(supply, nodes, name), supply.free(nodes, name)
    users = "" if facts["where"] else f": {_users(supply.cache.usage, demand.job, name, free)} of {facts['total']}"
    message = messages.TOO_FEW_FREE if free > 0 else messages.NONE_FREE
    return message(**facts, unit=unit(name), users=users, who=needs.who, needs=human(name, needs.amounts[name]))


def _scattered(supply: Supply, demand: JobDemand, kind: PodKind, short: str) -> Why | None:
    """Return a reason if a resource is fragmented: enough is free in total, but too little per node for the pods of
    `kind`.

    Return None otherwise. Devices are checked first, then memory and CPU. `short` is a resource that is too scarce even
    in total, or "". Only the resources before `short` in that order are checked.
    """
    asked, unused, mask = kind.task.request.by_name, supply.unused(), kind.nodes.mask
    each = "each pod" if kind.count > 1 else "a pod" if len(demand.kinds) > 1 else demand.needs.who
    together, names = np.where(mask, np.inf, 0.0), costliest_first(asked)
    for index, name in enumerate(names):
        if name == short:
            break
        column = supply.state.space.index[name]
        slots = slots_in(unused, [(column, asked[name])])
        if np.minimum(together, slots, out=together).sum() >= kind.count:
            continue
        facts = _facts(supply, kind.nodes, name) | {"each": each, "needs": human(name, asked[name])}
        if (fitting := int(slots @ mask)) >= kind.count:
            return messages.NOT_TOGETHER(**facts, others=" and ".join([units(other) for other in names[:index]]))
        if fitting:
            return messages.PARTLY_SCATTERED(**facts, fitting=fitting, pods=kind.count)
        return messages.SCATTERED(**facts, most=human(name, float((unused[column] * mask).max())))
    return None


def _facts(supply: Supply, nodes: UsableNodes, name: str) -> dict[str, str]:
    total, where = supply.total(nodes, name), ""
    if total < supply.cache.usage.total(name):
        count = nodes.offering(supply.state.space.index[name])
        where = f" on the {'only node' if count == 1 else counted(count, 'node')} that it can use"
    free = human(name, supply.free(nodes, name))
    return {"resource": name, "units": units(name), "free": free, "total": human(name, total), "where": where}


def _users(usage: ResourceUsage, job: Job, name: str, free: float) -> str:
    """Describe who uses a resource: the job with at least half of the usage, or else the number of jobs."""
    users = usage.users(name)
    if users.largest is not None and 2 * users.most >= users.used:
        others = f" and others {human(name, usage.total(name) - free - users.most)}" if users.jobs > 1 else ""
        return f"{named(users.largest, job.namespace)} uses {human(name, users.most)}{others}"
    used = human(name, usage.total(name) - free)
    if users.jobs:
        return f"1 job uses {used}" if users.jobs == 1 else f"{users.jobs:,} jobs use {used}"
    if terminating := usage.terminating(name):
        return f"terminating pods use {human(name, terminating)}"
    return f"pods outside the queues, such as system pods, use {used}"
