"""Proposes *ideas*: small changes that might let a waiting job start. The module `outcome` tests them in simulations.

The ideas are ordered as a user would want to hear them: first what the user can change, then what costs nobody
anything, and last what takes resources from others.
"""

import math
from collections import Counter
from collections.abc import Callable, Container, Iterable, Iterator
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from msgspec.structs import replace

from vcsched.answers.questions.names import shown
from vcsched.answers.trials.new_nodes import copies_of, smallest_fitting_node
from vcsched.answers.trials.simulated_cluster import upserts
from vcsched.kube.keys import COMPLETION_INDEX, TAINT_UNSCHEDULABLE
from vcsched.kube.link import Deleted
from vcsched.kube.objects import Pod, PodGroup, Toleration
from vcsched.model import readiness
from vcsched.model.amounts import resources
from vcsched.model.job_names import called
from vcsched.model.lengths import never_ends
from vcsched.model.outages import NOT_READY, outage_of
from vcsched.model.queue import ROOT
from vcsched.model.rules.taints import untolerated
from vcsched.model.work_kinds import INTERACTIVE, SERVICE
from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.queues.demand import needed_tasks, total_by_name, total_of

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.link import Inbound
    from vcsched.kube.objects import Object, Taint
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

MOST_NODES = 64
"""The most nodes that a suggested change may add."""
SPARE_NODES = 2
"""A suggested change adds at most twice the nodes that the job itself needs, plus this many."""
ALTERNATIVES = 3
"""How many different jobs, nodes or domains are tried for one type of suggestion, such as "wait for job X to end"."""
FAR = 2.0
"""A suggested change raises a queue's capability or share by at most this multiple of what the job requests."""
ENOUGH = 500
"""The most nodes that are sampled for taints."""
_FIELDS = {"capability": "the capability", "deserved": "spec.deserved"}
"""The fields of a queue that a suggestion may raise, each with the words that the suggestion uses for it."""


class Idea(NamedTuple):
    """A suggested change: `text` describes it to the user, and `news` are the events that apply it in a simulation."""

    text: str
    news: list[Inbound]
    gives: str = ""  # a share or room, so that one of each may help together
    nodes: int = 0  # how many it adds
    resized: Callable[[int], Idea] | None = None  # the same idea with another number of nodes
    steps: tuple[tuple[str, int], ...] = ()  # by how many steps the raise of each resource can be lowered
    lowered: Callable[[str, int], Idea] | None = None  # the same idea with one resource so many steps lower

    def along_with(self, other: Idea) -> Idea:
        """Return an idea that makes both this change and `other`."""
        both = other._replace(text=f"{self.text}, and {other.text}", news=[*self.news, *other.news])
        resized = other.resized
        return both if resized is None else both._replace(resized=lambda count: self.along_with(resized(count)))


def ideas(cluster_state: ClusterState, job: Job) -> Iterator[Iterable[Idea]]:
    """Yield groups of suggestions that might start a job by changing the job, changing its queue, or uncordoning nodes.

    The suggestions in one group are alternatives. Only the first one that works is shown to the user.
    """
    if needed := needed_by(job):
        yield from ([idea] for idea in _other_nodes(cluster_state, job, needed[0]))
        yield _uncordoned(cluster_state)
        yield _shorter(cluster_state, job, needed[0])
        yield from (_more_share(cluster_state, job, needed, field) for field in _FIELDS)


def ideas_of_capacity(cluster_state: ClusterState, job: Job, hidden: Container[str]) -> Iterator[Iterable[Idea]]:
    """Yield two groups of suggestions that might start a job: adding nodes, and waiting for another job to end.

    The suggestions in one group are alternatives. Jobs in `hidden` namespaces are not named.
    """
    if needed := needed_by(job):
        without_room = [task for task in needed if task.attempt is None] or needed
        yield _more_nodes(cluster_state, without_room)
        yield _others_gone(cluster_state, job, without_room, hidden)


def needed_by(job: Job) -> list[Task]:
    """Return the pods that a job needs for its start and that still lack a node, except gated ones."""
    return [task for task in needed_tasks(job) if not task.gated]


# ------------------------------------------------------------------ the job itself


def any_number(job: Job) -> list[Inbound]:
    """Return events that lower a job's minimum to 1, so that a simulation shows how many of its pods fit.

    Return no events if a lower `minMember` cannot be suggested. That is so if the pods are ranks that need each other,
    or if the minimum involves more than `minMember`, as for a derived gang or with minimums by role.
    """
    if job.obj is None or job.derived is not None or job.role_minimum or job.min_available < 2:
        return []
    if job.whole_with or any(COMPLETION_INDEX in task.pod.metadata.annotations for task in job.tasks.values()):
        return []
    spec = replace(job.obj.spec, min_member=1, min_resources=None)
    return upserts([replace(job.obj, spec=spec)])


def fewer_pods(job: Job, fits: int) -> Iterator[Idea]:
    """Yield suggestions to lower a job's `minMember` to `fits`, the number of its pods that are known to fit."""
    assert job.obj is not None
    text, spec = f"minMember {fits:,} instead of {job.min_available:,}", replace(job.obj.spec, min_member=fits)
    yield Idea(text, upserts([replace(job.obj, spec=spec)]))
    if spec.min_resources:
        changed = replace(job.obj, spec=replace(spec, min_resources=None))
        yield Idea(f"{text}, and no minResources", upserts([changed]))


def _shorter(cluster_state: ClusterState, job: Job, task: Task) -> Iterator[Idea]:
    """Yield the suggestion to resubmit a job with a time limit that ends a minute before an upcoming node maintenance.

    Services and interactive sessions get no such suggestion. They are not meant to end, and the API server refuses a
    deadline in the template of a Deployment or StatefulSet.
    """
    minutes = int(cluster_state.part(NodeHealth).allowed_s(task) // 60) - 1
    if minutes > 0 and task.work_kind not in (SERVICE, INTERACTIVE):
        text = f"submit it with a time limit of {minutes}m, which ends before the maintenance"
        yield Idea(text, _pods(job, active_deadline_seconds=60 * minutes))


def _other_nodes(cluster_state: ClusterState, job: Job, task: Task) -> Iterator[Idea]:
    """Yield suggestions that let a job's pods use more nodes: remove the node selector or affinity, or tolerate a
    taint.
    """
    spec = task.pod.spec
    if spec.node_selector:
        wanted = ", ".join(f"{key}={value}" for key, value in sorted(spec.node_selector.items()))
        yield Idea(f"remove the node selector {wanted}", _pods(job, node_selector={}))
    if spec.affinity is not None and spec.affinity.node_affinity is not None:
        other = replace(spec.affinity, node_affinity=None)
        yield Idea("remove the node affinity", _pods(job, affinity=other))
    taints = Counter(_repelling(cluster_state, task))
    for taint, _ in taints.most_common(1):
        tolerated = (*spec.tolerations, Toleration(key=taint.key, operator="Exists", effect=taint.effect))
        name = f"{taint.key}={taint.value}" if taint.value else taint.key
        yield Idea(f"tolerate the taint {name}", _pods(job, tolerations=tolerated))


def _repelling(cluster_state: ClusterState, task: Task) -> Iterator[Taint]:
    nodes = list(cluster_state.nodes_by_name.values())
    for node in nodes[:: len(nodes) // ENOUGH + 1]:
        if node.obj.spec.taints and not outage_of(node):
            taint = untolerated(node.obj.spec.taints, task.form.spec.tolerations)
            if taint is not None:
                yield taint


def _pods(job: Job, **changes: object) -> list[Inbound]:
    pods = [task.pod for task in job.pending.values()]
    return upserts(replace(pod, spec=replace(pod.spec, **changes)) for pod in pods)


# ------------------------------------------------------------------ the cluster


def _uncordoned(cluster_state: ClusterState) -> Iterator[Idea]:
    """Yield suggestions to uncordon each of the first few cordoned nodes, and then all cordoned nodes at once."""
    nodes = []
    for node in cluster_state.nodes_by_name.values():
        if node.obj.spec.unschedulable:
            taints = tuple(each for each in node.obj.spec.taints if each.key != TAINT_UNSCHEDULABLE)
            nodes.append(replace(node.obj, spec=replace(node.obj.spec, unschedulable=False, taints=taints)))
    for each in nodes[:ALTERNATIVES]:
        yield Idea(f"uncordon node {each.metadata.name}", upserts([each]))
    if 1 < len(nodes) <= MOST_NODES:
        yield Idea(f"uncordon the {len(nodes)} cordoned nodes", upserts(nodes))


def _more_share(cluster_state: ClusterState, job: Job, needed: list[Task], field: str) -> Iterable[Idea]:
    """Return suggestions to raise `field` (capability or deserved) of a job's queue and its ancestors, so that `needed`
    fits.

    If the pods accept several GPU types, there is a suggestion for each type, and one for all types together. Smaller
    raises come first, which count only what the queues hold now. Larger raises follow, which also cover the
    `minResources` of other admitted jobs, because admission counts those.
    """
    names, typed = cluster_state.space.names, cluster_state.gpu_types.columns.typed
    confined = {names[c]: n for c, n in total_of([task.request for task in needed]).items() if c in typed}
    accepted = {names[c]: n for c, n in total_of([task.request.as_demand() for task in needed]).items() if c in typed}
    plain = total_by_name([task.request.without_types() for task in needed])
    choices = [*[confined | {name: amount} for name, amount in accepted.items()], accepted]
    found = []
    for with_admitted in False, True:
        for types in choices:
            if short := _short(cluster_state, job, plain | types, field, with_admitted=with_admitted):
                steps = {name: amount / len(needed) for name, amount in types.items() if name not in confined}
                found.append(_raised(job, short, field, steps if len(needed) > 1 else {}))
    return {idea.text: idea for idea in found}.values()


def _short(
    cluster_state: ClusterState, job: Job, wanted: dict[str, float], field: str, *, with_admitted: bool
) -> dict[Queue, dict[str, float]]:
    """Return by how much `field` (capability or deserved) must rise so that a job's queue can also hold the amounts
    `wanted`.

    The result has the missing amounts for the queue and each ancestor that falls short. It is empty if an amount
    exceeds `FAR` times the request. With `with_admitted`, the `minResources` of other admitted jobs count as held.
    """
    assert job.queue is not None
    found = {}
    for queue in _with_parents(cluster_state, job.queue):
        held = _held(cluster_state, queue, job, with_admitted=with_admitted)
        short = {
            name: held.get(name, 0.0) + wanted[name] - limit
            for name, limit in _limits(queue, field).items()
            if wanted.get(name, 0.0) > 0 and held.get(name, 0.0) + wanted[name] > limit
        }
        if any(amount > FAR * wanted[name] for name, amount in short.items()):
            return {}
        if short:
            found[queue] = short
    return found


def _limits(queue: Queue, field: str) -> dict[str, float]:
    """Return the amounts in a queue's `spec.capability` or `spec.deserved`, as `field` says.

    An amount of 0 for CPU or memory means no limit, and is left out.
    """
    stated = resources.amounts(getattr(queue.obj.spec, field) or {})
    return {name: n for name, n in stated.items() if n or name not in (resources.CPU, resources.MEMORY)}


def _raised(job: Job, short: dict[Queue, dict[str, float]], field: str, steps: dict[str, float]) -> Idea:
    """Return the suggestion to raise `field` (capability or deserved) of some queues. `short` has the amounts to add,
    by queue.

    If a gang's pods can choose among GPU types, the full raise for one type may be more than the gang needs. For each
    such type, `steps` has the request of one pod. `Idea.lowered` reduces the raise in steps of that size.
    """
    raised: list[Object] = []
    said = []
    for queue, amounts in short.items():
        limits = _limits(queue, field)
        more = {name: limit + amounts.get(name, 0.0) for name, limit in limits.items()}
        raised.append(replace(queue.obj, spec=replace(queue.obj.spec, **{field: resources.quantities(more)})))
        changes = [
            f"{name} from {resources.human(name, limits[name])} to {resources.human(name, more[name])}"
            for name in amounts
        ]
        said.append(f"{'queue' if queue is job.queue else 'parent queue'} {queue.name} ({', '.join(changes)})")

    def lowered(name: str, count: int) -> Idea:
        less = {
            queue: {each: rest for each, n in amounts.items() if (rest := n - (each == name) * count * steps[name]) > 0}
            for queue, amounts in short.items()
        }
        return _raised(job, {queue: amounts for queue, amounts in less.items() if amounts}, field, steps)

    most = {name: max([each.get(name, 0.0) for each in short.values()], default=0.0) for name in steps}
    counts = tuple([(name, math.ceil(most[name] / steps[name])) for name in steps if most[name]])
    text = f"raise {_FIELDS[field]} of {' and of '.join(said)}"
    return Idea(text, upserts(raised), "share", steps=counts, lowered=lowered)


def _with_parents(cluster_state: ClusterState, queue: Queue) -> list[Queue]:
    """Return a queue and the ancestors whose limits apply to the queue, without the root."""
    return [each for each in cluster_state.limits.lineage(queue) if each is queue or each.name != ROOT]


def _held(cluster_state: ClusterState, queue: Queue, job: Job, *, with_admitted: bool) -> dict[str, float]:
    """Return what a queue and its descendants hold.

    With `with_admitted`, add the minimum resources of their admitted jobs other than `job`.
    """
    table, queues = cluster_state.queue_table, cluster_state.queues
    rows = [other.row for other in queues.values() if queue in _with_parents(cluster_state, other)]
    total = (table.charged[:, rows] + table.inqueue[:, rows] * with_admitted).sum(axis=1)
    held = dict(zip(cluster_state.space.names, total.tolist(), strict=False))
    if with_admitted and job.phase == "Inqueue" and job.key not in cluster_state.passed_over:
        for name, amount in (job.min_resources or {}).items():
            held[name] = held.get(name, 0.0) - amount
    return held


def _more_nodes(cluster_state: ClusterState, needed: list[Task]) -> Iterator[Idea]:
    """Yield suggestions to add nodes for the pods in `needed`.

    The new nodes are copies of the smallest existing node on which the first of the pods would fit if the node were
    empty.
    """
    like, holds = smallest_fitting_node(cluster_state, needed[0], np.arange(cluster_state.nodes.n))
    if like is not None:
        yield from more_nodes_like(like, math.ceil(len(needed) / holds), partial(copies_of, like))


def more_nodes_like(like: Node, estimate: int, added: Callable[[int], list[Object]], where: str = "") -> Iterator[Idea]:
    """Yield suggestions to add copies of the node `like`, beginning with `estimate` copies and doubling the number.

    `estimate` is about what the job itself needs. More may be needed, because jobs that are ahead may take the first
    new nodes. `added(count)` returns the objects to create for `count` nodes. `where` is appended to the suggestion's
    text.
    """

    def of(count: int) -> Idea:
        nodes = "one more node" if count == 1 else f"{count} more nodes"
        return Idea(f"{nodes} like {like.name}{where}", upserts(added(count)), "room", count, of)

    most = min(MOST_NODES, 2 * estimate + SPARE_NODES)
    while estimate < most:
        yield of(estimate)
        estimate *= 2
    yield of(most)


def _others_gone(cluster_state: ClusterState, job: Job, needed: list[Task], hidden: Container[str]) -> Iterator[Idea]:
    """Yield suggestions to wait for one other job of the same queue to end.

    The candidates are the smallest jobs that hold at least as much as the pods in `needed` request.
    """
    assert job.queue is not None
    plain = total_by_name([task.request.without_types() for task in needed])
    wanted = {name: amount for name, amount in plain.items() if amount > 0}
    found = []
    for other in job.queue.jobs.values():
        if other is not job and readiness.ready(other.counts) and not other.partially_bound:
            held = cluster_state.job_table.amounts_of("alloc", other.row)
            if all(held.get(name, 0.0) >= amount for name, amount in wanted.items()):
                found.append((sum(held[name] / amount for name, amount in wanted.items()), other.key, other))
    by_size = [other for _, _, other in sorted(found, key=lambda each: each[:2])]
    for other in islice(filter(can_end, by_size), ALTERNATIVES):
        yield ended([other], hidden)


def can_end(job: Job) -> bool:
    """Return whether a job can be expected to end.

    Services and notebooks do not end. Nor does a job on a node that is not ready, because such a node never reports
    that a pod has ended.
    """
    placed = [(task, task.node) for task in job.tasks.values() if task.node is not None]
    return not any(never_ends(task) or outage_of(node) == NOT_READY for task, node in placed)


def ended(jobs: list[Job], hidden: Container[str]) -> Idea:
    """Return the suggestion to wait until `jobs` have ended. The simulation deletes their pods and PodGroups."""
    gone: list[Inbound] = [Deleted(Pod, task.key, task.uid) for job in jobs for task in job.tasks.values()]
    gone += [Deleted(PodGroup, job.key, job.uid) for job in jobs if job.obj is not None and job.derived is None]
    return Idea(f"wait for {', '.join(shown(called(job), hidden) for job in jobs)} to end", gone, "room")
