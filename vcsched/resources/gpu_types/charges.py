"""`ClusterState.gpu_types`, which adds amounts per GPU type to the resources of nodes and to the requests of pods.

A placed pod is charged for the GPU type that it has. A pending pod has a *scope*: the set of types that it can use. It
requests the columns that it is certain to use, and counts as demand in the columns that it might use. For example, a
pod that can use a100 or h100 requests the column for `a100|h100`, and is also demand for `a100` and for `h100`.

GPU types are not a `HeldResource`, because no filter needs them. Forms keep their requests without types, so types do
not slow down the node search.
"""

from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakValueDictionary

from vcsched.cache.handlers.nodes import write_capacity
from vcsched.kube.keys import GPU_NODES
from vcsched.kube.objects import Taint
from vcsched.model.amounts.gpu_types import UNKNOWN, is_typed, split_name, type_of_device, typed_name
from vcsched.model.amounts.type_columns import TypeColumns
from vcsched.model.task import Request, RequestTypes
from vcsched.resources.devices.devices import Devices
from vcsched.resources.gpu_types.offers import offer_by_type
from vcsched.resources.gpu_types.scopes import Scopes, TypeRules
from vcsched.resources.gpu_types.templates import constraints_in

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

MOST_SETS: Final = 16
"""The most columns for sets of several GPU types, such as `nvidia.com/gpu:a100|h100`.

If a pod's set of types gets no column, the pod still counts in the columns of larger sets, and in the plain resource.
"""


class _GpuNode(NamedTuple):
    """The data of a GPU node that the accounting by GPU type needs.

    `offer` has the node's GPUs by type. `types` has the keys of `offer`.
    """

    types: tuple[str, ...]
    offer: dict[str, float]
    amounts: dict[str, float]
    labels: dict[str, str]
    taints: tuple[Taint, ...]


class GpuTypes:
    """Keeps a resource column for each GPU type, and adds amounts in these columns to nodes and pod requests.

    Events only record what has changed; `settle` adds columns and recharges pods before a session. Requests are
    interned until the columns change.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache, self._state, self._space = cache, cache.cluster_state, cache.cluster_state.space
        self.columns = TypeColumns(self._space)
        self._rules = TypeRules()
        self._scopes = Scopes(self._state, self.columns, self._rules)
        self._nodes: dict[Node, _GpuNode] = {}
        self._changed: dict[Node, None] = {}
        self._sets: dict[str, None] = {}  # the names of the scopes that get a column
        self._names: list[str] | None = []  # of `columns`; None if they must be made again
        self._seen = 0, 0, 0  # `_version` at the last `settle`
        self._requests: WeakValueDictionary[Hashable, Request] = WeakValueDictionary()

    def configure(self, rules: TypeRules) -> None:
        """Apply the rules of a new scheduler configuration. `is_autoscaled` keeps its present value."""
        self._set_rules(rules._replace(is_autoscaled=self._rules.is_autoscaled))

    def set_autoscaled(self, is_autoscaled: bool) -> None:
        """Note that a node autoscaler has come or gone."""
        self._set_rules(self._rules._replace(is_autoscaled=is_autoscaled))

    def _set_rules(self, rules: TypeRules) -> None:
        if rules != self._rules:
            self._rules, self._seen = rules, (0, 0, 0)
            self._names = None if self.columns.typed else []

    # ------------------------------------------------------------------ nodes

    def read_node(self, node: Node, amounts: Amounts) -> None:
        """Record the GPU types of a new or changed node, whose resources are `amounts`. Pass {} for a deleted node."""
        before = self._nodes.pop(node, None)
        if offer := offer_by_type(self._state.part(Devices).inventory, node, amounts):
            self._nodes[node] = _GpuNode(tuple(offer), offer, amounts, node.labels, node.obj.spec.taints)
        if before != self._nodes.get(node):
            self._changed[node] = None

    def offered(self, node: Node) -> Amounts:
        """Return the amounts that a node offers in the resource columns of GPU types, by resource name."""
        return self._with_sets(self._nodes[node].offer) if self.columns.typed and node in self._nodes else {}

    def _with_sets(self, by_type: Amounts) -> Amounts:
        names, found = self._space.names, {}
        for column, typed in self.columns.typed.items():
            if amount := sum([by_type.get(names[member], 0.0) for member in typed.members], 0.0):
                found[names[column]] = amount
        return found

    # ------------------------------------------------------------------ pods

    def request_of(self, task: Task, plain: Request, node: Node | None) -> Request:
        """Return a task's request `plain`, which has no GPU types, with the amounts per GPU type added.

        These are the types that the task gets on `node`. If `node` is None, they are the types that it requests while
        it is pending.
        """
        bases = self.columns.of_base
        if not bases or not any(amount > 0 and column in bases for column, amount in (plain.most or plain).items):
            return plain
        return self.on_node(task, self._pending(plain, self._scopes.of(task, plain)), node)

    def on_node(self, task: Task, request: Request, node: Node | None) -> Request:
        """Return `request` with the GPU types that the task gets on `node`.

        If `node` is None, use the GPU types that the task requests while it is pending.
        """
        pending, known = request.as_pending(), None if node is None else self._nodes.get(node)
        if known is None:
            return pending
        return self._placed(pending, known.types, _device_types(task) if len(known.types) > 1 else ())

    def last_charge(self, task: Task) -> Request:
        """Return the request of a finished pod with the GPU type that it had on its node."""
        if task.request.types is None:
            return task.request
        return self.on_node(task, task.request, self._state.nodes_by_name.get(task.node_name))

    def _placed(self, pending: Request, offered: tuple[str, ...], devices: tuple[str, ...] = ()) -> Request:
        """Return the request of a pod once it is placed on a node that has the GPU types `offered`.

        `pending` is the pod's request before it was placed.

        A node may have several types of one GPU resource. The amount is then split in proportion to `devices`, which
        has the type of each device that the pod got.
        """
        assert pending.types is not None
        key = pending.types.plain, pending.types.scope, offered, devices
        found = self._requests.get(key)
        if found is None:
            plain, by_type = pending.types.plain, {}
            for name in offered:
                resource, types = split_name(name)
                rivals = [each[0] for other, each in map(split_name, offered) if other == resource]
                own = [each for each in devices if each in rivals] if len(rivals) > 1 else rivals
                if own:
                    by_type[name] = plain.get(resource) * own.count(types[0]) // len(own)
            amounts = self._with_sets(by_type) if by_type else pending.types.amounts
            is_same = amounts == pending.types.amounts and pending.types.demand.items == pending.items
            found = pending if is_same else self._build(plain, pending.types.scope, amounts, amounts, pending)
            self._requests[key] = found
        return found

    def _pending(self, plain: Request, scope: frozenset[int]) -> Request:
        found = self._requests.get((plain, scope))
        if found is None:
            names, most, typed = self._space.names, plain.most or plain, self.columns.typed
            demand = {names[c]: most.get(names[each.base]) for c, each in typed.items() if scope & each.members}
            found = self._build(plain, scope, self._confined(plain.by_name, scope), demand, None)
            self._requests[plain, scope] = found
        return found

    def _confined(self, asked: Amounts, scope: frozenset[int]) -> Amounts:
        """Convert a pending pod's GPU requests `asked` to amounts in the type columns that the pod is certain to use.

        `scope` has the GPU types that the pod can use, and a column is certain if it includes all of them. For a pod
        that can use a100 or h100, that is the column for `a100|h100`, but not the column for `a100`.
        """
        self._note_sets(scope)
        names, found = self._space.names, {}
        for column, (base, members) in self.columns.typed.items():
            if (usable := scope & self.columns.members(base)) and usable <= members and asked.get(names[base]):
                found[names[column]] = asked[names[base]]
        return found

    def _note_sets(self, scope: frozenset[int]) -> None:
        """Note that `scope`, the set of GPU types that a pod can use, needs a resource column. The next `settle` adds
        it.

        No column is added for a single type or for all types, because these have columns already.
        """
        names = self._space.names
        for base, members in self.columns.of_base.items():
            usable = scope & members
            if 1 < len(usable) < len(members.intersection(self._scopes.largest)) and len(self._sets) < MOST_SETS:
                self._sets[typed_name(names[base], [split_name(names[each])[1][0] for each in usable])] = None

    def _build(
        self, plain: Request, scope: frozenset[int], amounts: Amounts, demand: Amounts, pending: Request | None
    ) -> Request:
        most = self._extended(plain.most or plain, demand, None)
        return self._extended(plain, amounts, RequestTypes(plain, scope, amounts, most, pending))

    def _extended(self, plain: Request, amounts: Amounts, types: RequestTypes | None) -> Request:
        items = (*plain.items, *[(self._space.index[name], amount) for name, amount in amounts.items() if amount])
        return Request(items, plain.by_name, False, plain.nonzero_cpu, plain.nonzero_memory, plain.most, types)

    # ------------------------------------------------------------------ before a session

    @property
    def is_outdated(self) -> bool:
        """Whether `settle` may change a request."""
        return self._has_news() or (self._scopes.depend_on_queues and bool(self._state.touched))

    def settle(self) -> None:
        """Bring the GPU types up to date before a session.

        Add resource columns for new types and new sets of types. Recompute the requests of the pods whose types may
        have changed.
        """
        state = self._state
        for job in list(state.touched.values()) if self.columns.typed else []:
            with state.object_faults.isolate(job):
                if self._scopes.depend_on_queues:
                    self._recharge(list(job.tasks.values()))
                job.min_types = self._minimum(job)
        while self._has_news():
            changed, self._changed = self._changed, {}
            names = self._column_names()
            if is_new := names != self._names:
                self._set_columns(names)
            self._seen = self._version()
            if not (names or is_new):
                return
            if any([is_new, self._scopes.follow(changed), self._scopes.follow_queues()]):
                self._recharge(list(state.tasks.values()))
                for job in state.waiting_admission.values():
                    with state.object_faults.isolate(job):
                        job.min_types = self._minimum(job)
            else:
                self._recharge([task for node in changed for task in node.tasks.values()])

    def _has_news(self) -> bool:
        return bool(self._changed) or self._seen != self._version()

    def _version(self) -> tuple[int, int, int]:
        return self._space.version, len(self._sets), self._state.global_version if self.columns.typed else 0

    def _minimum(self, job: Job) -> Amounts | None:
        """Return a pending job's `minResources` by GPU type.

        The types come from the job's pending pods, or else from the PodGroup's annotation `GPU_NODES`. Return None if
        the job is admitted already, or if the types are unknown.
        """
        if not job.pending_phase or not job.min_resources or job.obj is None:
            return None
        if job.pending:
            scopes = {task.request.types.scope for task in job.pending.values() if task.request.types is not None}
            scope = frozenset([column for each in scopes for column in each])
        elif (constraints := constraints_in(job.obj.metadata.annotations.get(GPU_NODES, ""))) is not None:
            scope = self._scopes.in_queue(frozenset(self._scopes.selected(constraints[0], constraints[1])), job)
        else:
            return None
        return self._confined(job.min_resources, scope)

    def _column_names(self) -> list[str]:
        """Add the missing GPU type columns, and return the names of all GPU type columns.

        A GPU resource gets type columns once the cluster has had several types of it, or once a queue names one of its
        types.
        """
        if not (self._rules.is_on or any(is_typed(name) for name in self._space.names)):
            return []
        offered = sorted({name for types in {each.types for each in self._nodes.values()} for name in types})
        names = [name for name in (*self._space.names, *self._sets) if is_typed(name)]
        resources = [split_name(name)[0] for name in (*names, *offered)]
        if new := [name for name in offered if resources.count(split_name(name)[0]) > 1] + list(self._sets):
            self._space.offer(new)
        return [name for name in self._space.names if is_typed(name) and split_name(name)[0] in self._space.index]

    def _set_columns(self, names: list[str]) -> None:
        self._names, self.columns = names, TypeColumns(self._space, names)
        self._requests.clear()
        for node in list(self._nodes):
            with self._state.object_faults.isolate(node):
                write_capacity(self._cache, node)
        self._scopes = Scopes(self._state, self.columns, self._rules)
        self._state.global_version += 1

    def _recharge(self, tasks: list[Task]) -> None:
        for task in tasks:
            with self._state.object_faults.isolate_pod(task):
                request = self.request_of(task, task.request.without_types(), task.node)
                if request is not task.request:
                    self._cache.accounting.set_request(task, request)


def _device_types(task: Task) -> tuple[str, ...]:
    claims = task.devices.claims if task.devices is not None else ()
    held = [pool.by_name[name] for claim in claims for pool, name, _ in claim.devices if name in pool.by_name]
    return tuple(sorted([type_of_device(device.obj.attributes) or UNKNOWN for device in held]))
