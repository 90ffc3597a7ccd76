"""The ledger of shared devices: the cards of every node, and what each pod holds of them.

The usage of a node's cards is always recomputed from the pods on the node. So an undone placement or a failed bind
leaves no usage behind. A pod first holds the cards that a session chose for it. Once it is bound, it holds the cards
that its annotations name. A terminating pod still holds its cards. The cards of a pod that is hidden from filters, such
as a victim, count as free. Spec 07 §6.3, §14.5.
"""

from collections.abc import Callable, Container
from functools import partial
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

from vcsched.model.amounts.charge import Charge, exactly
from vcsched.model.rules.sharing.cards import UNUSED, CardAssignment, SharingError
from vcsched.model.rules.sharing.config import CONFIG_KEY, DEFAULT_CONFIG, parse_config
from vcsched.model.rules.sharing.kind import NS, amount_of
from vcsched.model.rules.sharing.kinds import enabled_kinds, not_enabled
from vcsched.model.status import HOLDING, RELEASING
from vcsched.resources.numa.nodes import NumaNodes
from vcsched.resources.shared_gpus.charges import CardSizes, amounts_of, at_least_asked, taken
from vcsched.resources.shared_gpus.chooser import CardChoice, Chooser
from vcsched.resources.shared_gpus.states import Board, BoardUse, Pool, States

if TYPE_CHECKING:
    from collections.abc import Hashable, Mapping

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.form import Form
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.rules.sharing.config import Settings
    from vcsched.model.rules.sharing.kind import Kind, MapKey
    from vcsched.model.task import Task
    from vcsched.resources.shared_gpus.chooser import Need
    from vcsched.resources.shared_gpus.sources import Sources
    from vcsched.resources.shared_gpus.states import State


class SharedDevices:
    """The ledger of shared GPUs and NPUs: the cards of each node, and what each pod holds of them.

    - `settings`: the settings of the plugin `deviceshare`. While they are None, the ledger is empty.
    - `chooser`: chooses cards. It is replaced whenever the kinds of devices change.
    - `changed`: the names of the nodes whose metrics are out of date.
    - `counts_requests`: if set, pods are charged only for what they request, as in Volcano.
    - `ignores_plugins`: the compatibility switch `ignoresDevicePlugins`. If set, pods are bound even if their device
      plugin cannot serve them.
    - `read_again`: a callback that rereads a node.
    - `record_flaw`: a callback that reports why the device configuration is invalid.
    """

    def __init__(
        self,
        cluster_state: ClusterState,
        sources: Sources,
        read_again: Callable[[Node], None],
        record_flaw: Callable[[str, str, str], object],
    ) -> None:
        self._cluster_state = cluster_state
        self._table = cluster_state.nodes
        self._sources = sources
        self._read_again = read_again
        self._record_flaw = record_flaw
        self.settings: Settings | None = None
        self._config = DEFAULT_CONFIG
        self.states = States()
        self.chooser = Chooser({}, "", self.states, cluster_state.part(NumaNodes))
        self.pools: dict[str, tuple[Pool, ...]] = {}  # by node name
        self.changed: set[str] = set()
        self._boards: WeakValueDictionary[Hashable, Board] = WeakValueDictionary()
        self._maps_of: dict[str, list[MapKey]] = {}
        self._granted_to: dict[Task, None] = {}  # the pods with cards, under `counts_requests`
        self._beyond: tuple[int, dict[Queue, dict[str, int]]] = -1, {}
        self._last_ns = 0
        self._sizes = CardSizes()
        self.counts_requests = False
        self.ignores_plugins = False
        self._may_lock = False  # whether a bind of some enabled kind can need a node lock

    # ------------------------------------------------------------------ configuration

    def configure(self, settings: Settings | None) -> None:
        """Apply the settings of the deviceshare plugin; None means that the plugin is disabled.

        The forms of all pods must be up to date.
        """
        before, self.settings = self.settings, settings
        if before is None and settings is None:
            return
        key = self._config_key
        if before is not None and before.config_map != key:
            self._sources.drop([before.config_map])
            self._record_flaw("ConfigMap", "/".join(before.config_map), "")
            self._config = DEFAULT_CONFIG
        if key is not None:
            self._sources.follow(key, self._config_changed)
        self._rebuild()

    @property
    def _config_key(self) -> MapKey | None:
        settings = self.settings
        return settings.config_map if settings is not None and (settings.vgpu or settings.ascend) else None

    @property
    def awaits_config(self) -> bool:
        """Whether the ConfigMap with the device configuration is needed but has not been read yet."""
        return self._config_key is not None and self._config_key not in self._sources.data

    def _config_changed(self) -> None:
        key, flaw = self._config_key, ""
        assert key is not None
        text = self._sources.data[key].get(CONFIG_KEY)
        try:
            self._config = DEFAULT_CONFIG if text is None else parse_config(text)
        except SharingError as error:
            flaw = f"{CONFIG_KEY}: {error}; the previous device configuration stays in force"
        self._record_flaw("ConfigMap", "/".join(key), flaw)
        self._rebuild()

    def _rebuild(self) -> None:
        state, settings = self._cluster_state, self.settings
        kinds = {} if settings is None else enabled_kinds(settings, self._config)
        policy = settings.policy if settings else ""
        self.chooser = Chooser(kinds, policy, self.states, state.part(NumaNodes), ignores_plugins=self.ignores_plugins)
        self._may_lock = bool(settings and settings.locks_nodes) or any(kind.reads_lock for kind in kinds.values())
        state.global_version += 1
        self._granted_to.clear()
        self._sizes.has_changed = True
        for task in state.tasks.values():
            if task.cards is not None:
                with state.object_faults.isolate_pod(task):
                    self._hold(task, task.cards if task.node_name and self.need(task.form) is not None else None)
        for node in list(state.nodes_by_name.values()):
            with state.object_faults.isolate(node):
                self._read_again(node)
        self._follow_sizes()

    def _follow_sizes(self) -> None:
        """Mark the charges of all pods with cards as outdated, if the card models in the cluster have changed."""
        if self._sizes.has_changed:
            self._sizes.has_changed = False
            state = self._cluster_state
            state.held.outdated.update({task: None for task in state.tasks.values() if task.form.limits is not None})

    def advance(self, *, is_live: bool) -> None:
        """Poll the ConfigMaps and drop unused card states. Call it between sessions."""
        if is_live:
            self._sources.poll()
        self._follow_sizes()
        if self.states.are_many(len(self.pools)):
            self.states.keep(set(self._table.cards.tolist()))

    def need(self, form: Form) -> Need | None:
        """Return what a pod of this form requests of the enabled kinds of shared devices, or None."""
        return self.chooser.need(form.limits)

    def resources(self, form: Form) -> list[str]:
        """Return all resource names of each kind of shared device that a pod of this form requests."""
        need = self.need(form)
        kinds = [self.chooser.kinds[request.kind] for request in need.requests] if need is not None else []
        return [name for kind in kinds for name in (*kind.resources, *kind.also_serves)]

    def problem(self, form: Form) -> str:
        """Return why no node can give pods of a form the parts of cards that they request, or ""."""
        need = self.need(form)
        return form.compiled(_unserved) if need is None else need.problem or _unserved(form, self.resources(form))

    # ------------------------------------------------------------------ nodes

    def node_changed(self, node: Node) -> str:
        """Read the cards of a new or changed node. Return a message about any problems with them (see `flaws`), or
        "".
        """
        name, before = node.name, self.pools.get(node.name, ())
        pools = tuple([pool for kind in self.chooser.kinds.values() if (pool := self._pool(kind, node)) is not None])
        self._follow_maps(name, [key for pool in pools for key in pool.board.kind.config_maps(node.obj)])
        if [(p.board, p.ids, p.is_counted) for p in pools] != [(p.board, p.ids, p.is_counted) for p in before]:
            self._sizes.replace(before, pools)
            self.pools[name] = pools
            if not pools:
                del self.pools[name]
            for task in node.tasks.values():
                self._read(task)
            self._settle(node)
        return "; ".join(self.flaws(node)) if pools else ""

    def node_gone(self, node: Node) -> None:
        """Forget the cards of a deleted node."""
        if (pools := self.pools.pop(node.name, None)) is not None:
            self._sizes.replace(pools, ())
            self._follow_maps(node.name, [])
            self.changed.add(node.name)

    def _pool(self, kind: Kind, node: Node) -> Pool | None:
        try:
            found, flaw = kind.registered(node.obj, self._sources.data), ""
        except SharingError as error:
            found, flaw = {}, str(error)
        if not (found or flaw):
            return None
        key = kind, tuple(found.values()), flaw
        allocatable, sizes = node.obj.status.allocatable, kind.offered(key[1])
        if kind.memory:  # an offer may include memory that is never granted
            sizes[kind.memory] = min(sizes[kind.memory], sum(card.memory for card in key[1]))
        advertised = [name for name in (kind.memory, kind.cores) if name in allocatable]
        is_counted = all(amount_of(allocatable, name) >= sizes[name] for name in advertised)
        return Pool(self._boards.setdefault(key, Board(*key)), tuple(found), is_counted)

    def _follow_maps(self, name: str, keys: list[MapKey]) -> None:
        self._sources.drop([key for key in self._maps_of.pop(name, ()) if key not in keys])
        for key in keys:
            self._maps_of[name] = keys
            self._sources.follow(key, partial(self._report_changed, name))

    def _report_changed(self, name: str) -> None:
        self._read_again(self._cluster_state.nodes_by_name[name])

    def offered(self, node: Node) -> dict[str, float]:
        """Return a node's total card memory, cores and similar resources, in thousandths, computed from its cards.

        Resources that the node already lists as allocatable are left out.
        """
        amounts: dict[str, float] = {}
        for pool in self.pools.get(node.name, ()):
            for name, amount in pool.board.kind.offered(pool.board.cards).items():
                if name and name not in node.obj.status.allocatable:
                    amounts[name] = 1000.0 * min(amount, 1 << 40)
        return amounts

    def flaws(self, node: Node) -> list[str]:
        """Return a sentence for each problem with a node's cards.

        The problems are an invalid registration, and a card that a pod holds but that is no longer registered.
        """
        found = []
        for pool in self.pools.get(node.name, ()):
            kind = pool.board.kind.name
            held = {each for task in node.tasks.values() if task.cards for each, _ in task.cards.shares.get(kind, ())}
            if pool.board.flaw:
                found.append(f"{pool.board.flaw}; the node takes no {kind} pod until that changes")
            elif gone := sorted(held - pool.positions.keys()):
                found.append(f"{kind} card {gone[0][:60]!r} is held by a pod but no longer registered")
        return found

    def state_of(self, node: Node, *, with_hidden: bool = False, with_leaving: bool = True) -> State:
        """Return the usage of a node's cards, summed over the node's pods.

        - `with_hidden`: include the victims that are hidden from filters.
        - `with_leaving`: include terminating pods. Overdue terminating pods are always included.
        """
        state = []
        tasks = [
            task
            for task in node.tasks.values()
            if (with_hidden or not task.hidden) and (with_leaving or task.status != RELEASING or task.lingers)
        ]
        for pool in self.pools.get(node.name, ()):
            uses, kind = [UNUSED] * len(pool.ids), pool.board.kind.name
            for task in tasks:
                if task.cards is not None:
                    for card_id, grant in task.cards.shares.get(kind, ()):
                        if (at := pool.positions.get(card_id)) is not None:
                            uses[at] = uses[at].plus(grant)
            state.append(BoardUse(pool.board, tuple(uses)))
        return tuple(state)

    def _settle(self, node: Node) -> None:
        self._table.cells.cards[node.row] = self.states.number(self.state_of(node))
        self._cluster_state.room_log.rows.append(node.row)
        self.changed.add(node.name)

    # ------------------------------------------------------------------ pods

    def moved(self, task: Task, old: Node | None) -> None:
        """Update the card usage after a pod came to a node or left it, or was hidden from filters or shown again."""
        node, had_cards = task.node, task.cards is not None
        if had_cards and node is None and not task.node_name:
            task.cards = None
        if node is not None and node is not old:
            self._read(task)
            if task.cards is not None:
                self._settle(node)
        if had_cards and old is not None:
            self._settle(old)
        if had_cards and node is None:
            self._granted_to.pop(task, None)
            self._cluster_state.held.outdated[task] = None

    def follow(self, task: Task) -> None:
        """Reread a pod's cards from its annotations, which may have changed, and update the card usage of its node."""
        before, node = task.cards, task.node
        if node is not None:
            self._read(task)
            if task.cards != before:
                self._settle(node)
                self._cluster_state.freed_log.rows.append(node.row)

    def _read(self, task: Task) -> None:
        """Set the cards of a bound pod from the pod's annotations.

        A pod without such annotations keeps the cards that the scheduler chose for it on this node.
        """
        node, holding = task.node, task.cards
        if node is None or (holding is None and not task.pod.spec.node_name):
            return
        if holding is not None and holding.node != node.name:
            holding = None
        need = self.need(task.form)
        if need is not None and task.pod.spec.node_name:
            pools, shares = {pool.board.kind.name: pool for pool in self.pools.get(node.name, ())}, {}
            for request in need.requests:
                cards = pools[request.kind].by_id() if request.kind in pools else {}
                if found := self.chooser.kinds[request.kind].shares(task.pod, request, cards):
                    shares[request.kind] = found
            holding = CardAssignment(node.name, shares) if shares else holding
        self._hold(task, holding)

    def _hold(self, task: Task, holding: CardAssignment | None, *, may_differ: bool = True) -> None:
        """Set the cards that a pod holds. If `may_differ` is true, also mark the pod's charge as outdated."""
        task.cards = holding
        if not self.counts_requests:
            if may_differ:
                self._cluster_state.held.outdated[task] = None
        elif holding is not None and task.node is not None:
            self._granted_to[task] = None
        else:
            self._granted_to.pop(task, None)

    # ------------------------------------------------------------------ charges

    def charge(self, task: Task) -> Charge | None:
        """Return the card memory and cores that a pod is charged, or None if it is charged only what it requests.

        Until the pod has its cards, the charge is a lower and an upper bound.
        """
        need = None if self.counts_requests else self.need(task.form)
        if need is None:
            return None
        if task.cards is not None and task.node is not None:
            pools = self.pools.get(task.node.name, ())
            grants = [(pool, [g for _, g in task.cards.shares.get(pool.board.kind.name, ())]) for pool in pools]
            return exactly(taken(task, grants))
        least, most = self._sizes.bounds(need, self.chooser.kinds)
        return Charge(at_least_asked(task, least), at_least_asked(task, most if task.node is None else least))

    def charge_on(self, task: Task, node: Node) -> Amounts | None:
        """Return the card memory and cores that a pending pod would be charged on a node, or None if it gets no cards
        there.

        The result is also None if pods are charged only for what they request (`counts_requests`).
        """
        need, pools = None if self.counts_requests else self.need(task.form), self.pools.get(node.name, ())
        if need is None:
            return None
        picks = self.chooser.outcome(need, self._table.cells.cards[node.row], need.barred(pools)).picks
        return taken(task, [(pools[place], [g for _, g in each]) for place, each in picks]) if picks else None

    def charge_for(self, asked: Mapping[str, float]) -> Amounts:
        """Return the least card memory that a group of pods would be charged. `asked` is the sum of their requests."""
        return {} if self.counts_requests else self._sizes.least_memory(asked)

    def beyond_requests(self) -> dict[Queue, dict[str, int]]:
        """Return, by queue and resource, how much more card memory and cores pods were granted than they requested.

        Queue statuses add these amounts if pods are charged only for their requests (`counts_requests`). Otherwise the
        result is empty. The sums are cached until the cluster state changes.
        """
        if self._beyond[0] != self._cluster_state.changes:
            self._beyond = self._cluster_state.changes, {}
            for task in self._granted_to:
                if task.cards is not None and task.status in HOLDING and task.job is not None and task.job.queue:
                    sums = self._beyond[1].setdefault(task.job.queue, {})
                    for name, shares in task.cards.shares.items():
                        kind = self.chooser.kinds.get(name)
                        granted = amounts_of(kind, [g for _, g in shares]) if kind and kind.shows_grants else {}
                        for resource, amount in granted.items():
                            if more := int(amount - task.request.get(resource)):
                                sums[resource] = sums.get(resource, 0) + more
        return self._beyond[1]

    # ------------------------------------------------------------------ placements

    def take(self, task: Task, need: Need, node: Node, *, to_bind: bool) -> str:
        """Give cards to a pod that a session has put on a node. Return "", or why the pod gets no cards.

        A pod that will be bound now (`to_bind`) gets nothing that a victim still holds. A pipelined pod may get the
        cards of terminating pods.
        """
        cells, pools = self._table.cells, self.pools.get(node.name, ())
        number = visible = cells.cards[node.row]
        if to_bind and cells.view_pods[node.row] != len(node.tasks):
            number = self.states.number(self.state_of(node, with_hidden=True))
        outcome = self._choose(task, need, node, number)
        if outcome.refusal is not None and not to_bind:
            outcome = self._choose(task, need, node, self.states.number(self.state_of(node, with_leaving=False)))
        if outcome.refusal is not None:
            return outcome.refusal.reason
        shares = {
            pools[place].board.kind.name: tuple([(pools[place].ids[at], grant) for at, grant in picks])
            for place, picks in outcome.picks
        }
        if shares:
            self._hold(task, CardAssignment(node.name, shares), may_differ=task.request.most is not None)
            cells.cards[node.row] = self.states.number(outcome.applied_to(self.states[visible]))
            self._cluster_state.room_log.rows.append(node.row)
            self.changed.add(node.name)
        return ""

    def _choose(self, task: Task, need: Need, node: Node, number: float) -> CardChoice:
        """Choose cards for a pod on a node whose card usage has the id `number`. The pod's pinned CPUs may change
        too.
        """
        outcome = self.chooser.outcome(need, number, need.barred(self.pools.get(node.name, ())))
        if task.form.pinned is not None and task.cpus is not None and outcome.refusal is None:
            return self._with_cpus(task, need, node, number)
        return outcome

    def _with_cpus(self, task: Task, need: Need, node: Node, number: float) -> CardChoice:
        """Choose cards for a pod with pinned CPUs. If necessary, the pod gets other CPUs that are close to the
        cards.
        """
        numa, chosen, wanted = self._cluster_state.part(NumaNodes), task.cpus, task.form.pinned
        assert chosen is not None
        assert wanted is not None
        numa.release(task, node)
        barred = need.barred(self.pools.get(node.name, ()))
        outcome = self.chooser.beside_cpus(need, number, barred, wanted, self._table.cells.numa[node.row])
        numa.pin(task, node, outcome.cpus or chosen.cpus)
        return outcome

    def annotations(self, task: Task, now: float) -> dict[str, str] | None:
        """Return the annotations that tell device plugins which cards a pod has.

        The annotations include a timestamp in nanoseconds, which increases with every call. A device plugin serves the
        pending pods of its node in timestamp order.
        """
        holding, need = task.cards, self.need(task.form)
        if holding is None or need is None:
            return None
        self._last_ns = max(self._last_ns + 1, int(now * NS))
        found: dict[str, str] = {}
        for request in need.requests:
            if shares := holding.shares.get(request.kind):
                found |= self.chooser.kinds[request.kind].annotations(request, shares, holding.node, self._last_ns)
        return found

    def locks(self, task: Task) -> list[str]:
        """Return the keys of the node annotations that must be acquired as locks before a pod is bound."""
        return [key for key in dict.fromkeys(self._lock_of_each_kind(task)) if key] if self._may_lock else []

    def awaits_admissions(self, task: Task) -> bool:
        """Return whether a pod's bind must wait until the kubelet has admitted the node's earlier pods with cards.

        The kubelet does not tell a device plugin which pod it is asking for. So the wait is needed if no node lock
        applies. Without it, the plugin could give one pod the cards that were chosen for another.
        """
        if self.ignores_plugins or task.cards is None:
            return False
        return not self._may_lock or "" in self._lock_of_each_kind(task)

    def _lock_of_each_kind(self, task: Task) -> list[str]:
        """Return the key of the node lock annotation for each kind of card that a pod holds; "" for a kind without a
        lock.
        """
        holding, need, settings = task.cards, self.need(task.form), self.settings
        if holding is None or need is None or settings is None:
            return []
        kinds = [(self.chooser.kinds[each.kind], each) for each in need.requests if each.kind in holding.shares]
        return [
            kind.lock(request) if settings.locks_nodes or (kind.reads_lock and not self.ignores_plugins) else ""
            for kind, request in kinds
        ]


def _unserved(form: Form, served: Container[str] = ()) -> str:
    """Return why pods of this form cannot start, if they request a shared card of a kind that is not enabled; otherwise
    "".

    `served` has the resources of the enabled kinds. The message names the `deviceshare` argument to set.
    """
    return not_enabled([name for name, amount in form.request.by_name.items() if amount and name not in served])
