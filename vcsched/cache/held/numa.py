"""Which CPUs of which node are free, where kubelets pin them (spec 07 §1.3).

An agent on each node reports what the kubelet has given out, some seconds late. Until then the CPUs that were chosen
for a pod are kept from others. They stand on the pod, so that they are known again after a restart. The CPUs of
a pod that a session has evicted count as free, so that the victim search sees what an eviction gains.

All that filters need to know of a node is one number, a column of the node table: nodes with equal machines and the
same free CPUs have the same. So a search asks about such nodes once, as it does about their room; and which CPUs a pod
gets there, and what number the node has then, is found out once for all that want the same.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING, Literal
from weakref import WeakValueDictionary

from vcsched.cache.gangs.lingering import OVERDUE_S
from vcsched.cache.held.overdue import Leftovers
from vcsched.kube.keys import NUMA_CPUS
from vcsched.model.rules.numa import NONE, STATIC, Cpus, Given, Layout, Place, give, read_set
from vcsched.model.rules.pinned_cpus import Chosen, annotations_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.node import Node
    from vcsched.model.rules.pinned_cpus import Wanted
    from vcsched.model.task import Task

SPARE = 1000
"""So many numbers that no node has any more are remembered, and four for each node."""
REMEMBERED = 10_000


class NumaNodes:
    """The CPUs of all nodes. False until an agent has reported: from then on it wants to be told where pods are
    (`follow`), and of new nodes (`on_node_added`)."""

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._table = cluster_state.nodes
        self._reports: dict[str, Cpus] = {}  # by node: its agent may know it before we do
        self._pods: dict[
            str, Mapping[str, int]
        ] = {}  # by node, the CPUs of the pods that its report knows, by uid or key
        self._nameless: set[str] = set()  # nodes whose last report names no pod
        self._numbers: dict[Cpus, int] = {}
        self._cpus: dict[int, Cpus] = {}
        self._last = 0
        self._given: dict[tuple[float, Wanted], Given] = {}
        self._steps: defaultdict[Wanted, dict[float, tuple[Chosen | None, int]]] = defaultdict(dict)
        """By number of a node: the CPUs of one more pod there, and the number after it."""
        self._chosen: dict[tuple[Layout, int], Chosen] = {}
        self._layouts: WeakValueDictionary[frozenset[tuple[int, Place]], Layout] = WeakValueDictionary()
        self.is_loose = False
        self.leftovers = Leftovers(OVERDUE_S, self._departed)
        self._hiding: set[str] = set()  # nodes on which the CPUs of departed pods count as free

    def __bool__(self) -> bool:
        return bool(self._reports)

    def set_volcano_mode(self, is_loose: bool) -> None:
        """Whether to choose as Volcano does. Then sidecars get no CPUs, best-effort pods go where CPUs are
        lacking, and while the agent of a node does not know one pod, the CPUs chosen for the others are kept, too."""
        if is_loose != self.is_loose:
            self.is_loose = is_loose
            self._given.clear()
            self._steps.clear()

    def known(self, number: float) -> Cpus | None:
        """What a number of the column `numa` says; None: nothing is known about the node."""
        return self._cpus.get(int(number))

    def told(self, name: str) -> tuple[Cpus | None, Cpus | None, Mapping[Task, int]]:
        """Of a node: what its agent reports, what of it filters may know, and the CPUs chosen for pods that it does not
        know."""
        report, node = self._reports.get(name), self._cluster_state.nodes_by_name.get(name)
        if report is None or node is None:
            return None, None, {}
        chosen = {task: cpus for task, cpus in _chosen_on(node).items() if not self._knows(name, task)}
        return report, self._left(report, node), chosen

    def has_report(self, name: str) -> bool:
        """Return whether the agent of a node has reported."""
        return name in self._reports

    def reports(self) -> Iterator[tuple[str, Cpus, Mapping[str, int]]]:
        """Yield the name and the report of each node, with the CPUs of the pods that it knows by uid or key."""
        for name, report in self._reports.items():
            yield name, report, self._pods.get(name, {})

    def _knows(self, name: str, task: Task) -> bool:
        """Whether the agent of a node knows a pod."""
        pods = self._pods.get(name, ())
        return task.uid in pods or task.key in pods

    # ------------------------------------------------------------------ what agents say

    def layout(self, places: Mapping[int, Place]) -> Layout:
        """The layout of a machine; equal machines share one."""
        key = frozenset(places.items())
        found = self._layouts.get(key)
        if found is None:
            found = self._layouts[key] = Layout(places)
        return found

    def report(self, name: str, cpus: Cpus | None, pods: Mapping[str, int] | None = None) -> None:
        """The agent of a node says something new, or nothing any more. Where CPUs have become free, jobs that wait for
        room are tried again."""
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
            self._find_pods(node)
        self._count_pods(node, counted)
        chosen = _chosen_on(node) if self.is_loose else ()
        if all(self._knows(name, task) for task in chosen):
            for task in chosen:
                task.cpus = _NOTHING
        self._settle(node)
        if change(before, self.known(self._table.cells.numa[node.row])) != "less":
            self._cluster_state.freed_log.rows.append(node.row)

    def on_node_added(self, node: Node) -> None:
        """A node is new, or back."""
        self._find_pods(node)
        self._count_pods(node, {})
        self._settle(node)

    def _count_pods(self, node: Node, counted: Mapping[str, int]) -> None:
        """Decide which pods a report that names none knows: all that are bound to the node by now, if it has as many
        CPUs in use as they were given together. Otherwise those `counted` for an earlier report, on the same
        condition."""
        report = self._reports.get(node.name)
        if node.name not in self._nameless or report is None or report.free is None:
            return
        bound = {task.uid: cpus for task, cpus in _chosen_on(node).items() if task.pod.spec.node_name}
        in_use = (report.layout.every & ~report.free & ~report.reserved).bit_count()
        for pods in ({**counted, **bound}, bound, {uid: bound[uid] for uid in counted if uid in bound}):
            if pods and sum([cpus.bit_count() for cpus in pods.values()]) <= in_use:
                self._pods[node.name] = pods
                return

    def _find_pods(self, node: Node) -> None:
        for task in node.tasks.values():
            self._read(task)

    # ------------------------------------------------------------------ what pods get

    def given(self, number: float, wanted: Wanted) -> Given:
        """The CPUs that a pod would get on nodes with this number."""
        key = (number, wanted)
        found = self._given.get(key)
        if found is None:
            if len(self._given) >= REMEMBERED:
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
        """Return the CPUs that a pod would get among these on nodes with this number; 0 if they are too few."""
        cpus = self.known(number)
        return 0 if cpus is None else self._give(cpus.without(~within), wanted).cpus

    def pin(self, task: Task, node: Node, cpus: int) -> None:
        """Give a pod on a node these CPUs instead of the next ones."""
        task.cpus = self._tell(self._reports[node.name].layout, cpus)
        self._settle(node)

    def could_give(self, number: float, wanted: Wanted) -> bool:
        """Return whether evictions could free CPUs for a pod on nodes with this number."""
        cpus = self.known(number)
        if cpus is None or self.is_loose:
            return False
        return not self.given(self._number(cpus._replace(free=cpus.layout.every)), wanted).refused

    def moved(self, task: Task, old: Node | None, new: Node | None, is_tried: bool) -> None:
        """A pod is on another node. If a session tries that, it gets the next CPUs there, which no other gets."""
        if old is not None and task.cpus is not None:
            self.release(task, old)
        if is_tried and new is not None and (wanted := task.form.pinned) is not None:
            numbers, row = self._table.cells.numa, new.row
            number = numbers[row]
            task.cpus, numbers[row] = self._steps[wanted].get(number) or self._step(number, wanted)
            if self._pods and self._knows(new.name, task):
                numbers[row] = self.number_of(new)

    def _step(self, number: float, wanted: Wanted) -> tuple[Chosen | None, int]:
        cpus, given = self.known(number), self.given(number, wanted).cpus
        step: tuple[Chosen | None, int] = None, int(number)
        if cpus is not None and given:
            step = self._tell(cpus.layout, given), self._number(cpus.without(given))
        self._steps[wanted][number] = step
        return step

    def _tell(self, layout: Layout, cpus: int) -> Chosen:
        found = self._chosen.get((layout, cpus))
        if found is None:
            if len(self._chosen) >= REMEMBERED:
                self._chosen.clear()
            found = self._chosen[layout, cpus] = Chosen(cpus, annotations_of(layout, cpus))
        return found

    def release(self, task: Task, node: Node) -> None:
        """The pod is not on its node, or no longer."""
        task.cpus = None
        self._table.cells.numa[node.row] = self.number_of(node)

    def follow(self, task: Task) -> None:
        """The API server has said where a pod is, or that it has ended."""
        if task.node is None:
            task.cpus = None
            return
        is_new = task.cpus is None
        self._read(task)
        if task.cpus is not None:
            if is_new:  # placed before this process began, so before the report was read
                self._count_pods(task.node, self._pods.get(task.node.name, {}))
            self._settle(task.node)

    def _read(self, task: Task) -> None:
        """Find the CPUs of a pod that were chosen before this process began."""
        text = task.pod.metadata.annotations.get(NUMA_CPUS, "") if task.cpus is None else ""
        try:
            cpus = read_set(text)
        except ValueError:
            return  # not ours
        if cpus:
            task.cpus = Chosen(cpus, {})

    # ------------------------------------------------------------------ evictions

    def visibility_changed(self, node: Node) -> None:
        """A session has hidden a pod of this node from the filters, or shows it again."""
        if node.name in self._reports and not self.is_loose:
            self._settle(node)

    def has_departed(self, node: Node) -> bool:
        """Return whether a node's report still has the CPUs of a pod that is gone."""
        return not self.is_loose and bool(self._departed(node.name))

    def hide_departed(self, node: Node) -> None:
        """Count the CPUs of pods that are gone as free until `unhide_departed`, unless the report is overdue."""
        self._hiding.add(node.name)
        self.leftovers.follow(node.name)
        self._settle(node)

    def unhide_departed(self, node: Node) -> None:
        """Count only what the node's report says again."""
        self._hiding.discard(node.name)
        self._settle(node)

    def _departed(self, name: str) -> list[str]:
        """Return the uids or keys of the pods that a node's report knows and that are no longer there."""
        pods, node = self._pods.get(name), self._cluster_state.nodes_by_name.get(name)
        if not pods or node is None:
            return []
        keys = {task.key for task in node.tasks.values() if task.pod.spec.node_name}
        return [pod for pod in pods if pod not in node.tasks and pod not in keys]

    # ------------------------------------------------------------------ simulations

    def unpin(self, task: Task, node: Node) -> None:
        """Change a node's report as its agent would once a pod is gone."""
        self._unpin(node, (task.uid, task.key))

    def unpin_departed(self) -> None:
        """Do the same for all pods that are gone already."""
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
            self._settle(node)
            self._cluster_state.freed_log.rows.append(node.row)

    # ------------------------------------------------------------------ the column

    def _left(self, report: Cpus, node: Node) -> Cpus:
        """What filters may know: the CPUs of pods that the report does not know yet are not free, and those of
        hidden pods are."""
        name, pods = node.name, self._pods.get(node.name, {})
        taken = freed = 0
        for task in node.tasks.values():
            if task.hidden and not self.is_loose:
                freed |= pods.get(task.uid, 0) | pods.get(task.key, 0)
            elif task.cpus is not None and (
                self.is_loose or not task.pod.spec.node_name or not self._knows(name, task)
            ):
                taken |= task.cpus.cpus
        for pod in self._departed(name) if name in self._hiding else ():
            if not self.leftovers.is_overdue(name, pod):
                freed |= pods[pod]
        if freed and report.free is not None:
            report = report._replace(free=report.free | freed & report.layout.every)
        return report.without(taken)

    def _settle(self, node: Node) -> None:
        """Bring the number of a node up to date."""
        numbers, number = self._table.cells.numa, self.number_of(node)
        if numbers[node.row] != number:
            numbers[node.row] = number
            self._cluster_state.room_log.rows.append(node.row)

    def number_of(self, node: Node) -> int:
        """The number for a node as things are; 0 if nothing is known about its CPUs."""
        report = self._reports.get(node.name)
        return self._number(self._left(report, node)) if report is not None else 0

    def _number(self, cpus: Cpus) -> int:
        """The number that says this. It never gets a second meaning, since answers are kept by it."""
        number = self._numbers.get(cpus)
        if number is None:
            if len(self._cpus) > SPARE + 4 * len(self._reports):
                self._forget_unused()
            self._last = number = self._last + 1
            self._numbers[cpus], self._cpus[number] = number, cpus
        return number

    def _forget_unused(self) -> None:
        used = {int(number) for number in self._table.numa}
        self._cpus = {number: cpus for number, cpus in self._cpus.items() if number in used}
        self._numbers = {cpus: number for number, cpus in self._cpus.items()}
        self._steps.clear()


_NOTHING = Chosen(0, {})


def _chosen_on(node: Node) -> dict[Task, int]:
    """The pods of a node for which CPUs were chosen, and which."""
    return {task: task.cpus.cpus for task in node.tasks.values() if task.cpus is not None and task.cpus.cpus}


def change(before: Cpus | None, after: Cpus | None) -> Literal["more", "less", "reset"]:
    """What a change means to pods that wait: `more`: some CPU has become free; `less`: none has; `reset`: it is another
    machine, or the kubelet has other policies."""
    if before is None or after is None or before._replace(free=after.free) != after:
        return "reset"
    return "more" if (after.free or 0) & ~(before.free or 0) else "less"
