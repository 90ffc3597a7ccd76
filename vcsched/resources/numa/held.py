"""Pinned CPUs as a held resource. `resources.numa.nodes` is their allocator."""

from typing import TYPE_CHECKING, ClassVar, override

from vcsched.cache.handlers import Handler
from vcsched.cache.held.kind import HeldResource
from vcsched.kube.keys import NUMA_CPUS
from vcsched.kube.objects import Numatopology
from vcsched.resources.numa import handlers as numatopologies
from vcsched.resources.numa.nodes import NumaNodes

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration
    from vcsched.kube.objects import Object
    from vcsched.model.node import Node
    from vcsched.model.rules.pinned_cpus import Chosen
    from vcsched.model.task import Task


class HeldCpus(HeldResource):
    """The CPUs that kubelets pin for Guaranteed pods."""

    name = "cpus"
    handlers: ClassVar[Mapping[type[Object], Handler]] = {
        Numatopology: Handler(numatopologies.upsert, numatopologies.delete)
    }
    recorded = (Numatopology,)
    _is_simulated = False
    _rejoining: tuple[str, Chosen | None] = "", None  # the node and CPUs of the task that is being read again

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._numa = self.state.add_part(NumaNodes(self.state))

    @override
    def configure(self, configuration: Configuration) -> None:
        self._numa.set_volcano_mode(configuration.compatibility.numa_loose)

    @override
    def applies(self, task: Task) -> bool:
        return task.form.pinned is not None or NUMA_CPUS in task.pod.metadata.annotations

    @override
    def join(self, task: Task) -> None:
        (node_name, cpus), self._rejoining = self._rejoining, ("", None)
        task.cpus = cpus if node_name == task.node_name else None
        if self._numa:
            self._numa.follow(task)

    @override
    def moved(self, task: Task, old: Node | None, was_hidden: bool) -> None:
        numa, is_tentative = self._numa, self.cache.accounting.tentative
        if task.node is not old:
            if self._is_simulated and old is not None and not is_tentative:
                numa.unpin(task, old)
            numa.moved(task, old, task.node, is_tentative)
        if task.hidden != was_hidden and old is not None:
            numa.visibility_changed(old)

    @override
    def observed(self, task: Task) -> None:
        if self._numa and task.cpus is None:
            self._numa.follow(task)

    @override
    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        if not for_good:
            self._rejoining = task.node_name, task.cpus
        elif self._is_simulated and old is not None:
            self._numa.unpin(task, old)
        if old is not None and task.cpus is not None:
            self._numa.release(task, old)

    @override
    def is_selective(self, task: Task) -> bool:
        return bool(self._numa)

    @override
    def hide_leftovers(self, node: Node) -> bool:
        if not self._numa.has_departed(node):
            return False
        self._numa.hide_departed(node)
        return True

    @override
    def show_leftovers(self, node: Node) -> None:
        self._numa.unhide_departed(node)

    @override
    def expire(self, steady: float) -> Iterable[str]:
        return self._numa.leftovers.expire(steady)

    @override
    def annotations(self, task: Task) -> dict[str, str] | None:
        return None if task.cpus is None else task.cpus.annotations

    @override
    def node_changed(self, node: Node, *, is_new: bool) -> str:
        if is_new and self._numa:
            self._numa.on_node_added(node)
        return ""

    @override
    def simulate(self) -> None:
        if not self._is_simulated:
            self._is_simulated = True
            self._numa.unpin_departed()

    @override
    def objects(self) -> Iterable[Object]:
        return numatopologies.as_objects(self._numa)

    @override
    def for_recording(self, obj: Object) -> Object | None:
        """Return `obj` if it is a node's first Numatopology, so that it is recorded. Otherwise return None.

        Later reports only reflect where pods were placed, and a replay makes its own placements.
        """
        return None if self._numa.has_report(obj.metadata.name) else obj
