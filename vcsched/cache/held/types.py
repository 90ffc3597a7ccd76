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
        """The resource columns of the GPU types."""

    def read_node(self, node: Node, amounts: Amounts) -> None:
        """Record the amounts that a node offers. For a deleted node, pass no amounts."""

    def offered(self, node: Node) -> Amounts:
        """Return the amounts that a node offers, by GPU type."""

    def request_of(self, task: Task, plain: Request, node: Node | None) -> Request:
        """Return the request `plain` with amounts per GPU type added, for a task on `node` or without a node."""

    def on_node(self, task: Task, request: Request, node: Node | None) -> Request:
        """Return `request` with the GPU types that the task gets on `node`.

        If `node` is None, use the GPU types that the task requests while it is pending.
        """

    def last_charge(self, task: Task) -> Request:
        """Return the request that a finished pod had on its node."""

    def settle(self) -> None:
        """Add columns for new GPU types, and recharge the pods whose types have changed."""
