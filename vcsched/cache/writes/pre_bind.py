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
"""The states of a pre-bind step for one pod. Any other text is an error message.

- `DONE`: the pod can be bound.
- `WRITING`: one of the scheduler's own writes is in flight.
- `NOT_YET`: another controller, such as a provisioner, has to act.
"""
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
        """Return for how many seconds the step may wait for other controllers.

        A bind times out after the longest such time among all steps.
        """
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
        """Return how far the step is for a pod: `DONE`, `WRITING`, `NOT_YET`, or why the pod cannot be bound.

        `WRITING` means that a write of the scheduler is in flight, and `NOT_YET` that another controller has to act.
        """
        raise NotImplementedError

    def awaited(self, task: Task) -> str:
        """Return what a pod waits for, such as `claim gpu-0`, or ""."""
        raise NotImplementedError

    def failure(self, error: str) -> PreBindFailure:
        """Return the `PreBindFailure` with which a bind is cancelled.

        `error` is a message from `state`, or `TIMED_OUT`.
        """
        return PreBindFailure(self.subject, error)

    def end(self, task: Task, *, has_failed: bool) -> None:
        """Forget a pod, because its bind was sent or cancelled, or the pod is gone.

        `has_failed` is true if the cause of the cancellation lies with this pod, and not with another pod of its gang.
        """
        raise NotImplementedError
