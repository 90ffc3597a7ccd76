"""The interface of a kind of held resource, like Volcano's `Devices` or kube-scheduler's `AddPod` and `RemovePod`.

Each kind connects its own allocator to the scheduler through this interface, so the scheduler need not know the kinds.
Every method has a default that does nothing. Methods about a pod are called only if `applies` was true for that pod, so
a pod without held resources costs nothing.
"""

from typing import TYPE_CHECKING, ClassVar

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.handlers import Handler
    from vcsched.cache.writes.pre_bind import PreBindStep
    from vcsched.conf.configuration import Configuration
    from vcsched.kube.objects import Object, Pod
    from vcsched.model.amounts.charge import Charge
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class HeldResource:
    """One kind of thing that pods hold on nodes, such as volumes or devices. Each cache has one instance."""

    name: ClassVar[str]
    handlers: ClassVar[Mapping[type[Object], Handler]] = {}
    """The API objects that are watched for this kind."""
    recorded: ClassVar[tuple[type[Object], ...]] = ()
    """The objects whose events go into a recording."""
    reads: ClassVar[frozenset[str]] = frozenset()
    """The annotations that only this kind reads. A recording leaves out annotations that nothing reads."""

    def __init__(self, cache: SchedulerCache) -> None:
        self.cache = cache
        self.state = cache.cluster_state

    def configure(self, configuration: Configuration) -> None:
        """Apply a new scheduler configuration."""

    # ------------------------------------------------------------------ how it moves with a task

    def applies(self, task: Task) -> bool:
        """Return whether a pod may hold something of this kind."""
        raise NotImplementedError

    def join(self, task: Task) -> None:
        """Take in a task that has been added to the cluster state, with its node if it has one."""

    def moved(self, task: Task, old: Node | None, was_hidden: bool) -> None:
        """Update this kind's state after a task changed its status or node, or was hidden from filters or shown again.

        `old` and `was_hidden` are the task's previous node and visibility. A session may undo the change with a second
        call.
        """

    def observed(self, task: Task) -> None:
        """Update this kind's state after the watch has shown a change of a task's node, status or annotations."""

    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        """Forget a task that has been taken off the node `old`. Unless `for_good` is set, `join` follows at once."""

    def for_lost_pods(self, like: Task, pods: list[Pod]) -> list[Pod]:
        """Return the placeholder `pods`, changed so that each names its own claims.

        The placeholders stand for lost pods of a gang. They were copied from the surviving task `like`, so they still
        name that task's claims.
        """
        return pods

    def for_later_pod(self, pod: Pod) -> Pod:
        """Return the placeholder `pod` of a later stage, without its references to claims that do not exist yet."""
        return pod

    # ------------------------------------------------------------------ what it requires of a node

    def need(self, task: Task) -> Hashable | None:
        """Return what the task's objects of this kind, such as its claims, require of a node now.

        The result becomes part of the task's shape.
        """
        return None

    def awaits_objects(self, task: Task) -> bool:
        """Return whether a new pod cannot be placed until a controller has created or bound one of its objects."""
        return False

    def is_selective(self, task: Task) -> bool:
        """Return whether this kind may reject a node for the task even if the node has enough free resources."""
        return True

    def ties(self, task: Task) -> bool:
        """Return whether the placement of another pod can restrict this task's nodes, as with a shared claim."""
        return False

    def rivals(self, task: Task) -> list[Task]:
        """Return the other pods, placed or pending, that cannot run at the same time as this one on any node."""
        return []

    # ------------------------------------------------------------------ what it charges

    def offered(self, node: Node) -> Amounts:
        """Return the amounts that a node has of this kind. They replace allocatable amounts of the same name."""
        return {}

    def charge(self, task: Task) -> Charge | None:
        """Return the amounts that a task is charged for this kind. For a pending task, return what it would be charged.

        A charged amount replaces the task's request for the same resource. When the result may have changed, the kind
        must add the task to `HeldResources.outdated`.
        """
        return None

    def charge_on(self, task: Task, node: Node) -> Amounts | None:
        """Return what a pending task would take on a node; None if it does not fit, or its charge does not vary."""
        return None

    def charge_for(self, asked: Mapping[str, float]) -> Amounts:
        """Return the least that pods which do not exist yet would be charged. `asked` is the sum of their requests."""
        return {}

    # ------------------------------------------------------------------ what a leaving pod frees

    def hide_leftovers(self, node: Node) -> bool:
        """Make filters treat resources as free that are still allocated to pods which have left a node.

        Return True if the caller must undo this with `show_leftovers`.
        """
        return False

    def show_leftovers(self, node: Node) -> None:
        """Undo `hide_leftovers`."""

    def expire(self, steady: float) -> Iterable[str]:
        """Give up waiting for overdue allocations of departed pods to be released. Return the names of the affected
        nodes.
        """
        return ()

    # ------------------------------------------------------------------ the bind

    def pre_bind_steps(self) -> Iterable[PreBindStep]:
        """Return the work at the API server that binds wait for. It is called once."""
        return ()

    def annotations(self, task: Task) -> dict[str, str] | None:
        """Return annotations for the task's bind."""
        return None

    def locks(self, task: Task) -> list[str]:
        """Return the keys of the node annotations that must be acquired as locks before the task is bound."""
        return []

    def awaits_admissions(self, task: Task) -> bool:
        """Return whether the task's bind must wait until the kubelet has admitted the node's earlier pods."""
        return False

    # ------------------------------------------------------------------ nodes and time

    def node_changed(self, node: Node, *, is_new: bool) -> str:
        """Read a new or changed node. Return why its data for this kind is invalid, or ""."""
        return ""

    def capacity_written(self, node: Node) -> None:
        """Restore this kind's cells in a node's table row, after the node's allocatable amounts were written to the
        row.
        """

    def node_gone(self, node: Node) -> None:
        """Forget a deleted node. Its tasks have left it."""

    def settle(self) -> None:
        """Recompute the state that was marked as outdated. It is called once after each batch of events."""

    def is_loading(self) -> bool:
        """Return whether the kind's pods cannot be placed yet, because something is still being read after a start."""
        return False

    def begin_session(self) -> None:
        """Prepare for a session."""

    # ------------------------------------------------------------------ simulations and recordings

    def simulate(self) -> None:
        """Switch to simulation: assume that controllers and node agents react at once when a pod is placed or ends."""

    def objects(self) -> Iterable[Object]:
        """Return the objects with which a recording begins."""
        return ()

    def for_recording(self, obj: Object) -> Object | None:
        """Return the version of a changed object that goes into a recording.

        Return None if the change only results from the scheduler's own decisions.
        """
        return obj
