"""The interface of work that has to be done at the API server between the choice of a pod's node and its bind."""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final, NamedTuple

from mypy_extensions import mypyc_attr

if TYPE_CHECKING:
    from vcsched.model.node import Node
    from vcsched.model.task import Task

DONE: Final = ""
WRITING: Final = "writing"
NOT_YET: Final = "not yet"
"""The states of a step for one pod, besides an error text: done, waiting for a write of ours, waiting for others."""
TIMED_OUT: Final = "timed out waiting for the condition"


class PreBindFailure(NamedTuple):
    """Why a held bind is cancelled.

    - `subject`: what the bind waited for.
    - `is_of_node`: whether another attempt on the same node would fail too.
    - `is_stalled`: an optional function. The job is paused as long as this function returns True for the pod.
    """

    subject: str
    error: str
    is_of_node: bool = False
    is_stalled: Callable[[Task], bool] | None = None


@mypyc_attr(allow_interpreted_subclasses=True)
class PreBindStep:
    """Work at the API server that must finish before a bind, such as provisioning volumes.

    The binder holds the binds of a gang until every step is done for its minimum, and cancels them all if a step fails
    or times out. Steps come from `HeldResource.pre_bind_steps`, and run between sessions.
    """

    subject = ""
    """What the pods wait for, as a plural noun in messages."""

    def timeout_s(self) -> float:
        """Return how long the step may wait for other controllers. A bind gets the longest time of all steps."""
        return 0.0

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

    def failure(self, error: str) -> PreBindFailure:
        """Return the failure for an error text from `state`, or for `TIMED_OUT`."""
        return PreBindFailure(self.subject, error)

    def end(self, task: Task, *, has_failed: bool) -> None:
        """Forget a pod: its bind is sent, or it is gone, or its bind is taken back."""
        raise NotImplementedError
