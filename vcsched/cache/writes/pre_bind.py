"""The interface of work that has to be done at the API server between the choice of a pod's node and its bind."""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

from mypy_extensions import mypyc_attr

if TYPE_CHECKING:
    from vcsched.model.node import Node
    from vcsched.model.task import Task

DONE: Final = ""
WRITING: Final = "writing"
NOT_YET: Final = "not yet"
"""The states of a step for one pod, besides an error text: done, waiting for a write of ours, waiting for others."""


@mypyc_attr(allow_interpreted_subclasses=True)
class PreBindStep:
    """One kind of such work. The binder holds the binds of a gang until every step is done for its minimum, and takes
    them all back if one fails or times out. Steps come from `HeldResource.pre_bind_steps`, and run between sessions."""

    subject = ""
    """What the pods wait for, as a plural noun in messages."""

    def takes(self, task: Task) -> bool:
        """Return whether the step has work for any pod of the task's job."""
        raise NotImplementedError

    def begin(self, task: Task, node: Node) -> None:
        """Start the work for a pod whose bind is held. Also called for pods that the step has no work for."""
        raise NotImplementedError

    def advance(self) -> Iterable[str]:
        """Send the writes that are due. Returns the keys of the jobs for which `state` may have changed."""
        raise NotImplementedError

    def state(self, task: Task, node: Node) -> str:
        """Return DONE, WRITING, NOT_YET, or why the pod cannot be bound."""
        raise NotImplementedError

    def awaited(self, task: Task) -> str:
        """Return what a pod waits for, such as `claim gpu-0`, or ""."""
        raise NotImplementedError

    def end(self, task: Task, *, has_failed: bool) -> None:
        """Forget a pod: its bind is sent, or it is gone, or its bind is taken back."""
        raise NotImplementedError
