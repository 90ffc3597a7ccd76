"""The interface through which the cache divides a resource into types. `resources.gpu_types` implements it.

Types are not a `HeldResource`, because every pod with a GPU has them and no node filter needs them.
"""

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.amounts.type_columns import TypeColumns
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task


class ResourceTypes(Protocol):
    """Adds a resource column for each type to what nodes offer and to what pods request."""

    @property
    def columns(self) -> TypeColumns:
        """The resource columns of the types."""

    def read_node(self, node: Node, amounts: Amounts) -> None:
        """Take in the amounts that a node offers. A deleted node offers none."""

    def offered(self, node: Node) -> Amounts:
        """Return what a node has in the columns of types."""

    def request_of(self, task: Task, plain: Request, node: Node | None) -> Request:
        """Return a pod's request with types, on a node or without one."""

    def on_node(self, task: Task, request: Request, node: Node | None) -> Request:
        """Return what a request with types becomes when its pod moves to a node, or off one."""

    def last_charge(self, task: Task) -> Request:
        """Return the request that a finished pod had on its node."""

    def settle(self) -> None:
        """Give new types their columns, and charge the pods again whose types have changed."""
