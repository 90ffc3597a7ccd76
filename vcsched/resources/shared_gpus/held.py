"""Parts of shared cards as a held resource. `resources.shared_gpus` is their allocator."""

from typing import TYPE_CHECKING, override

from vcsched.cache.held.kind import HeldResource
from vcsched.resources.shared_gpus.ledger import SharedDevices
from vcsched.resources.shared_gpus.sources import Sources

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration
    from vcsched.model.amounts.charge import Charge
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class HeldCards(HeldResource):
    """Shares of cards, such as vGPUs and vNPUs, as a held resource.

    The scheduler chooses a pod's cards and writes them to its annotations, from which the device plugin reads them.
    """

    name = "cards"

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        sources = Sources(cache.config_maps, cache.steady)
        self._shared = self.state.add_part(SharedDevices(self.state, sources, cache.read_node_again, cache.record_flaw))

    @override
    def configure(self, configuration: Configuration) -> None:
        self._shared.counts_requests = configuration.compatibility.charges_requests
        self._shared.ignores_plugins = configuration.compatibility.ignores_device_plugins

    @override
    def applies(self, task: Task) -> bool:
        return task.form.limits is not None

    @override
    def join(self, task: Task) -> None:
        if task.node is not None:
            self._shared.moved(task, None)

    @override
    def moved(self, task: Task, old: Node | None, was_hidden: bool) -> None:
        if task.node is not old or task.hidden != was_hidden:
            self._shared.moved(task, old)

    @override
    def observed(self, task: Task) -> None:
        self._shared.follow(task)

    @override
    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        if task.cards is not None:
            self._shared.moved(task, old)

    @override
    def is_selective(self, task: Task) -> bool:
        return self._shared.need(task.form) is not None

    @override
    def offered(self, node: Node) -> Amounts:
        return self._shared.offered(node)

    @override
    def charge(self, task: Task) -> Charge | None:
        return self._shared.charge(task)

    @override
    def charge_on(self, task: Task, node: Node) -> Amounts | None:
        return self._shared.charge_on(task, node)

    @override
    def charge_for(self, asked: Mapping[str, float]) -> Amounts:
        return self._shared.charge_for(asked)

    @override
    def locks(self, task: Task) -> list[str]:
        return self._shared.locks(task)

    @override
    def awaits_admissions(self, task: Task) -> bool:
        return self._shared.awaits_admissions(task)

    @override
    def node_changed(self, node: Node, *, is_new: bool) -> str:
        shared = self._shared
        return shared.node_changed(node) if shared.settings is not None or node.name in shared.pools else ""

    @override
    def node_gone(self, node: Node) -> None:
        self._shared.node_gone(node)

    @override
    def settle(self) -> None:
        if self._shared.settings is not None:
            self._shared.advance(is_live=self.cache.options.is_live)

    @override
    def is_loading(self) -> bool:
        return self._shared.awaits_config and self.cache.options.is_live
