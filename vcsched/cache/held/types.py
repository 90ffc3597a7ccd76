"""The interface through which the cache divides GPUs into types, such as A100 and H100.

`resources.gpu_types` implements it. GPU types are not a `HeldResource`, because they apply to every pod with a GPU and
no node filter needs them.
"""

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.amounts.type_columns import TypeColumns
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task


class ResourceTypes(Protocol):
    """Gives each GPU type a resource column, and fills it in for what nodes offer and for what pods request."""

    @property
    def columns(self) -> TypeColumns:
        """The resource columns of the GPU types."""

    def read_node(self, node: Node, amounts: Amounts) -> None:
        """Record the amounts that a node offers. For a deleted node, pass no amounts."""

    def offered(self, node: Node) -> Amounts:
        """Return the amounts that a node offers, by GPU type."""

    def request_of(self, task: Task, plain: Request, node: Node | None) -> Request:
        """Return a task's request `plain` with the amounts per GPU type added. `node` is the task's node, or None."""

    def on_node(self, task: Task, request: Request, node: Node | None) -> Request:
        """Return `request` with the GPU types that the task gets on `node`.

        If `node` is None, use the GPU types that the task requests while it is pending.
        """

    def last_charge(self, task: Task) -> Request:
        """Return the request, including GPU types, that a finished pod had while it was on its node."""

    def settle(self) -> None:
        """Add columns for new GPU types, and recharge the pods whose types have changed."""
