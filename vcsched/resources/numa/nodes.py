"""Tracks the free CPUs of nodes whose kubelets pin CPUs (spec 07 §1.3).

An agent on each node reports which CPUs the kubelet has given to which pods, some seconds late. So the scheduler
predicts each pod's CPUs, and withholds them from other pods until a report includes the pod. The prediction is recorded
in a pod annotation, so it survives a scheduler restart. The CPUs of a pod that a session has evicted count as free, so
that the victim search sees what an eviction gains.

A node's *CPU state* consists of its hardware, its kubelet's policies and its free CPUs. Each distinct state has an id,
which the code calls its `number`. Filters read only this id, from the column `numa` of the node table, so nodes in the
same state are evaluated once. For each state and pod request, a cache has the CPUs that the pod gets and the id of the
resulting state.
"""

from collections import defaultdict
from typing import TYPE_CHECKING, Literal
from weakref import WeakValueDictionary

from vcsched.cache.gangs.lingering import OVERDUE_S
from vcsched.kube.keys import NUMA_CPUS
from vcsched.model.rules.numa import NONE, STATIC, Cpus, Given, Layout, Place, give, read_set
from vcsched.model.rules.pinned_cpus import Chosen, annotations_of
from vcsched.resources.stale_allocations import StaleAllocations

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.node import Node
    from vcsched.model.rules.pinned_cpus import Wanted
    from vcsched.model.task import Task

MAX_UNUSED_STATES = 1000
"""Unused CPU states are dropped once there are more states than this, plus four for each node."""
MAX_CACHED = 10_000


class NumaNodes:
    """Tracks the pinned and free CPUs of all nodes. Each distinct CPU state has an id, called its number.

    This object is falsy until some node's agent has sent a report. After the first report, the cache must call `follow`
    for changed pods and `on_node_added` for new nodes.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._table = cluster_state.nodes
        self._reports: dict[str, Cpus] = {}  # by node name; a report may arrive before its Node
        self._pods: dict[str, Mapping[str, int]] = {}  # by node, then pod uid or key: the CPUs in the report
        self._nameless: set[str] = set()  # nodes whose last report names no pod
        self._numbers: dict[Cpus, int] = {}
        self._cpus: dict[int, Cpus] = {}
        self._last_number = 0
        self._given: dict[tuple[float, Wanted], Given] = {}
        self._steps: defaultdict[Wanted, dict[float, tuple[Chosen | None, int]]] = defaultdict(dict)
        """Cache of (the CPUs that a pod gets, the node's next state id), by the pod's CPU needs and the node's state
        id.
        """
        self._chosen: dict[tuple[Layout, int], Chosen] = {}
        self._layouts: WeakValueDictionary[frozenset[tuple[int, Place]], Layout] = WeakValueDictionary()
        self.is_loose = False
        self.leftovers = StaleAllocations(OVERDUE_S, self._departed)
        self._hiding: set[str] = set()  # nodes on which the CPUs of departed pods count as free

    def __bool__(self) -> bool:
        return bool(self._reports)

    def set_volcano_mode(self, is_loose: bool) -> None:
        """Set whether CPUs are chosen by Volcano's rules.

        - Sidecars get no CPUs.
        - A pod with the topology policy best-effort may go to a node that lacks CPUs.
        - The CPUs chosen on a node stay withheld until the node's agent has reported all pods that they were chosen
          for.
        """
        if is_loose != self.is_loose:
            self.is_loose = is_loose
            self._given.clear()
            self._steps.clear()

    def known(self, number: float) -> Cpus | None:
        """Return the CPU state that has the id `number`, a value of the node table's column `numa`; None if there is
        none.
        """
        return self._cpus.get(int(number))

    def told(self, name: str) -> tuple[Cpus | None, Cpus | None, Mapping[Task, int]]:
        """Return three things about a node's CPUs.

        - The agent's last report.
        - The CPU state that filters see.
        - The CPUs chosen for each pod that the report does not include yet.
        """
        report, node = self._reports.get(name), self._cluster_state.nodes_by_name.get(name)
        if report is None or node is None:
            return None, None, {}
        chosen = {task: cpus for task, cpus in _chosen_on(node).items() if not self._is_reported(name, task)}
        return report, self._visible_state(report, node), chosen

    def has_report(self, name: str) -> bool:
        """Return whether the agent of a node has reported."""
        return name in self._reports

    def reports(self) -> Iterator[tuple[str, Cpus, Mapping[str, int]]]:
        """Yield (node name, report, pods) for each node with a report. `pods` maps each reported pod's uid or key to
        its CPUs.
        """
        for name, report in self._reports.items():
            yield name, report, self._pods.get(name, {})

    def _is_reported(self, name: str, task: Task) -> bool:
        pods = self._pods.get(name, ())
        return task.uid in pods or task.key in pods

    # ------------------------------------------------------------------ reports of agents

    def layout(self, places: Mapping[int, Place]) -> Layout:
        """Return the interned CPU layout of a machine."""
        key = frozenset(places.items())
        found = self._layouts.get(key)
        if found is None:
            found = self._layouts[key] = Layout(places)
        return found

    def report(self, name: str, cpus: Cpus | None, pods: Mapping[str, int] | None = None) -> None:
        """Store an agent's report for a node, or drop the report if `cpus` is None.

        Jobs that wait for resources are retried if a CPU became free, or if anything but the free CPUs has changed.
        """
        is_first = name not in self._reports
        self._reports.pop(name, None)
        counted = self._pods.get(name, {}) if name in self._nameless else {}
        self._pods.pop(name, None)
        self._nameless.discard(name)
        if cpus is not None:
            self._reports[name] = cpus
            if pods:
                self._pods[name] = pods
            elif not self.is_loose:
                self._nameless.add(name)
        node = self._cluster_state.nodes_by_name.get(name)
        if node is None:
            return
        before = self.known(self._table.cells.numa[node.row])
        if is_first:
            self._restore_pods(node)
        self._guess_reported_pods(node, counted)
        chosen = _chosen_on(node) if self.is_loose else ()
        if all(self._is_reported(name, task) for task in chosen):
            for task in chosen:
                task.cpus = _NOTHING
        self._update_number(node)
        if change(before, self.known(self._table.cells.numa[node.row])) != "less":
            self._cluster_state.freed_log.rows.append(node.row)

    def on_node_added(self, node: Node) -> None:
        """Compute the CPU state of a node that was added, possibly after its report and its pods."""
        self._restore_pods(node)
        self._guess_reported_pods(node, {})
        self._update_number(node)

    def _guess_reported_pods(self, node: Node, counted: Mapping[str, int]) -> None:
        """Guess which pods a node's report already includes, for an agent that reports free CPUs but names no pods.

        Only pods for which the scheduler chose CPUs are considered. `counted` has the pods that were guessed for the
        previous report. The guess is the first of these sets of pods that needs no more CPUs than the report shows as
        used:

        - the bound pods and the `counted` pods;
        - only the bound pods;
        - only the pods that are both bound and `counted`.
        """
        report = self._reports.get(node.name)
        if node.name not in self._nameless or report is None or report.free is None:
            return
        bound = {task.uid: cpus for task, cpus in _chosen_on(node).items() if task.pod.spec.node_name}
        in_use = (report.layout.every & ~report.free & ~report.reserved).bit_count()
        for pods in ({**counted, **bound}, bound, {uid: bound[uid] for uid in counted if uid in bound}):
            if pods and sum([cpus.bit_count() for cpus in pods.values()]) <= in_use:
                self._pods[node.name] = pods
                return

    def _restore_pods(self, node: Node) -> None:
        for task in node.tasks.values():
            self._restore_cpus(task)

    # ------------------------------------------------------------------ choosing CPUs

    def given(self, number: float, wanted: Wanted) -> Given:
        """Return the CPUs that a pod would get on a node whose CPU state has the id `number`."""
        key = (number, wanted)
        found = self._given.get(key)
        if found is None:
            if len(self._given) >= MAX_CACHED:
                self._given.clear()
            found = self._given[key] = self._give(self.known(number), wanted)
        return found

    def _give(self, cpus: Cpus | None, wanted: Wanted) -> Given:
        if cpus is None or cpus.free is None or cpus.cpu_manager != STATIC or cpus.policy in ("", NONE):
            return Given(0)  # the kubelet pins no CPUs, or does not care where they are
        free = cpus.free & ~cpus.reserved
        if self.is_loose:
            return give(cpus.layout, free, cpus.policy, wanted.containers, spare=True)
        return give(cpus.layout, free, cpus.policy, (*wanted.inits, *wanted.containers), ending=wanted.ending)

    def given_within(self, number: float, wanted: Wanted, within: int) -> int:
        """Return the CPUs that a pod would get if it could use only the CPUs in the bit set `within`; 0 if these are
        too few.

        `number` is the id of the node's CPU state.
        """
        cpus = self.known(number)
        return 0 if cpus is None else self._give(cpus.without(~within), wanted).cpus

    def pin(self, task: Task, node: Node, cpus: int) -> None:
        """Assign specific CPUs to a pod on a node, in place of those that `moved` has chosen."""
        task.cpus = self._intern_chosen(self._reports[node.name].layout, cpus)
        self._update_number(node)

    def could_give(self, number: float, wanted: Wanted) -> bool:
        """Return whether evictions could free enough CPUs for a pod on a node whose CPU state has the id `number`."""
        cpus = self.known(number)
        if cpus is None or self.is_loose:
            return False
        return not self.given(self._number(cpus._replace(free=cpus.layout.every)), wanted).refused

    def moved(self, task: Task, old: Node | None, new: Node | None, is_tried: bool) -> None:
        """Update the pinned CPUs of a pod that has moved from the node `old` to the node `new`. Either may be None.

        The pod's CPUs on `old` are freed. CPUs on `new` are chosen only if a session is placing the pod (`is_tried`).
        """
        if old is not None and task.cpus is not None:
            self.release(task, old)
        if is_tried and new is not None and (wanted := task.form.pinned) is not None:
            numbers, row = self._table.cells.numa, new.row
            number = numbers[row]
            task.cpus, numbers[row] = self._steps[wanted].get(number) or self._step(number, wanted)
            if self._pods and self._is_reported(new.name, task):
                numbers[row] = self.number_of(new)

    def _step(self, number: float, wanted: Wanted) -> tuple[Chosen | None, int]:
        cpus, given = self.known(number), self.given(number, wanted).cpus
        step: tuple[Chosen | None, int] = None, int(number)
        if cpus is not None and given:
            step = self._intern_chosen(cpus.layout, given), self._number(cpus.without(given))
        self._steps[wanted][number] = step
        return step

    def _intern_chosen(self, layout: Layout, cpus: int) -> Chosen:
        found = self._chosen.get((layout, cpus))
        if found is None:
            if len(self._chosen) >= MAX_CACHED:
                self._chosen.clear()
            found = self._chosen[layout, cpus] = Chosen(cpus, annotations_of(layout, cpus))
        return found

    def release(self, task: Task, node: Node) -> None:
        """Free the CPUs that were chosen for a pod on this node."""
        task.cpus = None
        self._table.cells.numa[node.row] = self.number_of(node)

    def follow(self, task: Task) -> None:
        """Update a pod's pinned CPUs after the watch has shown the pod's node or its end.

        If an earlier scheduler process bound the pod, its CPUs are read from its annotation.
        """
        if task.node is None:
            task.cpus = None
            return
        is_new = task.cpus is None
        self._restore_cpus(task)
        if task.cpus is not None:
            if is_new:  # placed before this process began, so before the report was read
                self._guess_reported_pods(task.node, self._pods.get(task.node.name, {}))
            self._update_number(task.node)

    def _restore_cpus(self, task: Task) -> None:
        """Restore a pod's CPUs from its annotation, if an earlier scheduler process chose them."""
        text = task.pod.metadata.annotations.get(NUMA_CPUS, "") if task.cpus is None else ""
        try:
            cpus = read_set(text)
        except ValueError:
            return  # not written by this scheduler
        if cpus:
            task.cpus = Chosen(cpus, {})

    # ------------------------------------------------------------------ evictions

    def visibility_changed(self, node: Node) -> None:
        """Update a node's CPU state after a session has hidden a pod on the node from the filters, or has shown the pod
        again.
        """
        if node.name in self._reports and not self.is_loose:
            self._update_number(node)

    def has_departed(self, node: Node) -> bool:
        """Return whether a node's report still has the CPUs of a pod that is gone."""
        return not self.is_loose and bool(self._departed(node.name))

    def hide_departed(self, node: Node) -> None:
        """Make filters treat as free the CPUs that a node's agent still reports for pods which have left the node.

        CPUs whose release is overdue stay used. `unhide_departed` undoes this.
        """
        self._hiding.add(node.name)
        self.leftovers.follow(node.name)
        self._update_number(node)

    def unhide_departed(self, node: Node) -> None:
        """Undo `hide_departed`."""
        self._hiding.discard(node.name)
        self._update_number(node)

    def _departed(self, name: str) -> list[str]:
        """Return the pods that have left a node but are still in the node's report. Each is given by its uid or key."""
        pods, node = self._pods.get(name), self._cluster_state.nodes_by_name.get(name)
        if not pods or node is None:
            return []
        keys = {task.key for task in node.tasks.values() if task.pod.spec.node_name}
        return [pod for pod in pods if pod not in node.tasks and pod not in keys]

    # ------------------------------------------------------------------ simulations

    def unpin(self, task: Task, node: Node) -> None:
        """Mark the CPUs of a pod that has left as free in the node's report. For simulations, in which no agent would
        do so.
        """
        self._unpin(node, (task.uid, task.key))

    def unpin_departed(self) -> None:
        """Mark the CPUs of all pods that have left their nodes as free in the reports. For simulations, which have no
        agents.
        """
        for name in list(self._pods):
            if departed := self._departed(name):
                self._unpin(self._cluster_state.nodes_by_name[name], departed)

    def _unpin(self, node: Node, gone: Iterable[str]) -> None:
        pods, freed = dict(self._pods.get(node.name, {})), 0
        for pod in gone:
            freed |= pods.pop(pod, 0)
        if freed and (report := self._reports[node.name]).free is not None:
            self._pods[node.name] = pods
            self._reports[node.name] = report._replace(free=report.free | freed & report.layout.every)
            self._update_number(node)
            self._cluster_state.freed_log.rows.append(node.row)

    # ------------------------------------------------------------------ the column

    def _visible_state(self, report: Cpus, node: Node) -> Cpus:
        """Return the CPU state of a node that filters see.

        It differs from `report` in two ways. CPUs count as used if they were chosen for a pod that the report does not
        include yet. CPUs count as free if their pod is hidden from filters.
        """
        name, pods = node.name, self._pods.get(node.name, {})
        taken = freed = 0
        for task in node.tasks.values():
            if task.hidden and not self.is_loose:
                freed |= pods.get(task.uid, 0) | pods.get(task.key, 0)
            elif task.cpus is not None and (
                self.is_loose or not task.pod.spec.node_name or not self._is_reported(name, task)
            ):
                taken |= task.cpus.cpus
        for pod in self._departed(name) if name in self._hiding else ():
            if not self.leftovers.is_overdue(name, pod):
                freed |= pods[pod]
        if freed and report.free is not None:
            report = report._replace(free=report.free | freed & report.layout.every)
        return report.without(taken)

    def _update_number(self, node: Node) -> None:
        numbers, number = self._table.cells.numa, self.number_of(node)
        if numbers[node.row] != number:
            numbers[node.row] = number
            self._cluster_state.room_log.rows.append(node.row)

    def number_of(self, node: Node) -> int:
        """Return the id of a node's current CPU state; 0 if the node has no report."""
        report = self._reports.get(node.name)
        return self._number(self._visible_state(report, node)) if report is not None else 0

    def _number(self, cpus: Cpus) -> int:
        """Return the id of this CPU state. Ids are never reused, because cached results are keyed by them."""
        number = self._numbers.get(cpus)
        if number is None:
            if len(self._cpus) > MAX_UNUSED_STATES + 4 * len(self._reports):
                self._forget_unused()
            self._last_number = number = self._last_number + 1
            self._numbers[cpus], self._cpus[number] = number, cpus
        return number

    def _forget_unused(self) -> None:
        used = {int(number) for number in self._table.numa}
        self._cpus = {number: cpus for number, cpus in self._cpus.items() if number in used}
        self._numbers = {cpus: number for number, cpus in self._cpus.items()}
        self._steps.clear()


_NOTHING = Chosen(0, {})


def _chosen_on(node: Node) -> dict[Task, int]:
    """Return the pods of a node for which CPUs were chosen, with their CPU masks."""
    return {task: task.cpus.cpus for task in node.tasks.values() if task.cpus is not None and task.cpus.cpus}


def change(before: Cpus | None, after: Cpus | None) -> Literal["more", "less", "reset"]:
    """Classify how a node's CPU state has changed.

    - "reset": either state is unknown, or the hardware, the reserved CPUs or the kubelet's policies differ.
    - "more": some CPU has become free.
    - "less": no CPU has become free.
    """
    if before is None or after is None or before._replace(free=after.free) != after:
        return "reset"
    return "more" if (after.free or 0) & ~(before.free or 0) else "less"
