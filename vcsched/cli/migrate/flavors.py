"""Which GPU type each of Kueue's ResourceFlavors stands for."""

from collections.abc import Sequence

from vcsched.cli.migrate.model import Migration, Quantity, Source, amount
from vcsched.kube.keys import GPU_PRODUCT
from vcsched.model.amounts.gpu_types import UNKNOWN, is_gpu


class FlavorTypes:
    """Finds the GPU type of each ResourceFlavor.

    The type comes from the flavor's `nodeLabels`. Otherwise, if all GPU nodes of the flavor have the same type, that
    type is used.
    """

    def __init__(self, flavors: Sequence[Source], nodes: Sequence[Source]) -> None:
        self._selectors = {each.name: each.read(dict[str, str], "spec", "nodeLabels") for each in flavors}
        self._nodes: dict[str, list[dict[str, str]]] = {}  # their labels, by resource
        self._types: dict[tuple[str, str], set[str]] = {}  # by resource and flavor
        for node in nodes:
            for name, quantity in node.read(dict[str, Quantity], "status", "allocatable").items():
                if is_gpu(name) and amount(quantity, f"{node}: {name}"):
                    self._nodes.setdefault(name, []).append(node.read(dict[str, str], "metadata", "labels"))

    def offered(self, resource: str) -> set[str]:
        """Return the GPU types of all nodes that have a resource such as `nvidia.com/gpu`."""
        return self._selected(resource, {})

    def type_of(self, resource: str, flavor: str) -> str:
        """Return the GPU type of a ResourceFlavor, or "" if its type is unknown or its nodes have several."""
        types = self._types_of(resource, flavor)
        return min(types) if len(types) == 1 and UNKNOWN not in types else ""

    def note_untyped(self, resource: str, flavor: str, migration: Migration) -> None:
        """Record in the migration report why a flavor has no GPU type, and how the user can give the flavor one."""
        types = self._types_of(resource, flavor)
        if flavor not in self._selectors:
            cause = "it is not in the input; add it"
        elif not types:
            cause = f"none of its Nodes is in the input; add them, or add {GPU_PRODUCT} to its nodeLabels"
        elif UNKNOWN in types:
            cause = f"some of its nodes lack the label {GPU_PRODUCT}; label them"
        else:
            cause = f"its nodes have the types {', '.join(sorted(types))}; make a flavor for each"
        text = f"the queues and cohorts that use it get no amounts of {resource} by type, because {cause}"
        migration.note(f"ResourceFlavor {flavor}", text)

    def _types_of(self, resource: str, flavor: str) -> set[str]:
        if (selector := self._selectors.get(flavor)) is None:
            return set()
        if (resource, flavor) not in self._types:
            named = selector.get(GPU_PRODUCT)
            self._types[resource, flavor] = {named} if named else self._selected(resource, selector)
        return self._types[resource, flavor]

    def _selected(self, resource: str, selector: dict[str, str]) -> set[str]:
        nodes = self._nodes.get(resource, ())
        return {labels.get(GPU_PRODUCT) or UNKNOWN for labels in nodes if selector.items() <= labels.items()}
