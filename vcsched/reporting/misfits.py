"""Explains why a job would not fit the nodes even if they were empty."""

from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import PODS, TAINT_CONTROL_PLANE
from vcsched.model.amounts.resources import costliest_first, human, in_order
from vcsched.model.outages import CORDONED, NOT_READY
from vcsched.model.rules.taints import UNSCHEDULABLE
from vcsched.model.status import HOLDING
from vcsched.model.waiting import messages
from vcsched.policies.autoscaler.autoscaler import REMOVAL_TAINTS
from vcsched.reporting.filters import refused_by_filters
from vcsched.search.slots import slots_in
from vcsched.shares.reach import is_of_outage
from vcsched.shares.usable import left_by_daemons

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray
    from vcsched.kube.objects import Taint
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.reporting.supply import JobDemand, PodKind, Supply

_USABLE: Final = " that it can use"


def misfit(supply: Supply, demand: JobDemand) -> Why | None:
    """Return a reason if one of the pods that a job needs would fit no node, even an empty one; otherwise None."""
    if not supply.state.nodes_by_name:
        return messages.NO_NODE()
    usage = supply.cache.usage
    if missing := [name for name, amount in demand.needs.amounts.items() if amount and not usage.total(name)]:
        return messages.NOT_OFFERED(resources=", ".join(missing))
    for kind in demand.kinds:
        if not kind.reach.slots and kind.reach.closed is not None:
            continue  # `too_few_nodes` reports this case
        if not kind.reach.slots:
            return _unreachable(supply, demand.job, kind.task)
        if kind.is_narrowed and not _capacity(supply, kind):
            return refused_by_filters(demand.job, kind.fit)
        if kind.task.form not in kind.nodes.fit_beside_daemons and (why := _beside_daemons(supply, kind)):
            return why
    return None


def _beside_daemons(supply: Supply, kind: PodKind) -> Why | None:
    """Return a reason if a pod fits none of its usable nodes next to their DaemonSet pods; otherwise None."""
    state, request = supply.state, kind.task.request
    slots = kind.nodes.slots(supply.allocatable(), request)
    node = state.node_at[int(slots.argmax())]
    if node is not None and not slots_in(left_by_daemons(state, node)[:, None], request.items)[0]:
        left = supply.usable.beside_daemons(supply.cache.steady())[:, slots > 0]
        for name in costliest_first(request.by_name):
            if request.get(name) > (most := float(left[state.space.index[name]].max(initial=0.0))):
                facts = {"resource": name, "needs": human(name, request.get(name)), "most": human(name, most)}
                return messages.TOO_LARGE_BESIDE_DAEMONS(pod=kind.task.name, **facts)
    kind.nodes.fit_beside_daemons.add(kind.task.form)
    return None


def too_few_nodes(supply: Supply, demand: JobDemand) -> Why | None:
    """Return a reason if the nodes that a job can use are too few for all the pods that it needs, even when empty;
    otherwise None.
    """
    job, needs = demand.job, demand.needs
    for name in costliest_first(needs.amounts):
        if needs.amounts[name] > (total := supply.total(demand.nodes_for(name), name)):
            return messages.CLUSTER_TOO_SMALL(
                usable=_USABLE if total < supply.cache.usage.total(name) else "",
                resource=name,
                total=human(name, total),
                who=needs.who,
                needs=human(name, needs.amounts[name]),
                **_way_out(supply, job, demand.kinds[0].task if demand.kinds else None),
            )
    for kind in demand.kinds:
        pods = kind.count + (0 if job.is_all_pending() or job.has_started() else _placed_like(job, kind))
        if (fitting := _capacity(supply, kind)) < pods:
            return messages.TOO_FEW_NODES(fitting=int(fitting), pods=pods, **_way_out(supply, job, kind.task))
    return None


def _capacity(supply: Supply, kind: PodKind) -> float:
    """Return how many pods of `kind` would fit their usable nodes if these nodes were empty."""
    if kind.is_narrowed:
        return float(kind.nodes.slots(supply.allocatable(), kind.task.request).sum())
    return float(kind.reach.slots)


def _placed_like(job: Job, kind: PodKind) -> int:
    request = kind.task.request
    placed = [task for task in job.tasks.values() if task.status in HOLDING and task.request.as_pending() is request]
    return sum([1 for task in placed if task.node is not None and kind.nodes.mask[task.node.row]])


def _unreachable(supply: Supply, job: Job, task: Task) -> Why:
    """Return what keeps a pod off every node: its selector, its size, a taint, or its queue's node groups."""
    pools = supply.usable.pools()
    selected = pools.selected(task.form, None)
    if not selected.any():
        spec = task.pod.spec
        labels = ", ".join([f"{key}={value}" for key, value in spec.node_selector.items()])
        rules = [f"node selector {labels}"] if labels else []
        rules += ["node affinity"] if spec.affinity is not None and spec.affinity.node_affinity is not None else []
        return messages.NO_MATCH(rule=" and ".join(rules))
    if (taint := pools.main_taint(task.form, supply.usable.groups_of(job))) is not None:
        if taint.key in REMOVAL_TAINTS:
            return messages.NODES_LEAVING()
        return messages.OUT_OF_SERVICE() if is_of_outage(taint) else messages.TAINTED(taint=_text(taint))
    return _too_large(supply, task, selected) or messages.NO_NODE_GROUP(queue=job.queue_name)


def _too_large(supply: Supply, task: Task, selected: BoolArray) -> Why | None:
    asked, fits = task.request.by_name, selected.copy()
    usable = "" if selected.sum() == len(supply.state.nodes_by_name) else _USABLE
    for name in costliest_first(asked):
        offered = supply.allocatable()[supply.state.space.index[name]]
        fits &= offered >= asked[name]
        if asked[name] > (most := float(offered[selected].max())):
            needs = human(name, asked[name])
            return messages.TOO_LARGE(pod=task.name, resource=name, needs=needs, usable=usable, most=human(name, most))
    needs = ", ".join(
        [f"{name} {human(name, asked[name])}" for name in in_order(asked) if asked[name] and name != PODS]
    )
    return None if fits.any() else messages.TOO_LARGE_TOGETHER(pod=task.name, needs=needs, usable=usable)


def _way_out(supply: Supply, job: Job, task: Task | None) -> dict[str, str]:
    """Return two pieces of text for the message about a job that has too few usable nodes, by their placeholder names.

    - `advice`: how to get more nodes.
    - `others`: why the other nodes are unusable, such as " (others are cordoned)"; or "".
    """
    advice = "use fewer shards, or add nodes that hash to this one" if supply.cache.options.shard else "add nodes"
    taint = None if task is None else supply.usable.pools().main_taint(task.form, supply.usable.groups_of(job))
    if taint is None or taint.key == TAINT_CONTROL_PLANE:
        return {"others": "", "advice": advice}
    if not is_of_outage(taint):
        return {"others": f" (others have the taint {_text(taint)})", "advice": advice}
    outage = CORDONED if taint.key == UNSCHEDULABLE.key else NOT_READY
    return {"others": f" (others are {outage})", "advice": f"return nodes to service, or {advice}"}


def _text(taint: Taint) -> str:
    return f"{taint.key}={taint.value}" if taint.value else taint.key
