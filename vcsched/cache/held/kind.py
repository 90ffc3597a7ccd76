"""The interface of a kind of held resource, like Volcano's `Devices` or kube-scheduler's `AddPod` and `RemovePod`.

A kind connects its allocator with the rest of the scheduler, which names no kind. Every method has a default that does
nothing. Methods about a pod are called only if `applies` was true for it, so a pod that holds nothing costs nothing.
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
        """Follow a change of a task's status, node or visibility. A session may undo it with the opposite change."""

    def observed(self, task: Task) -> None:
        """Update this kind's state after the watch has shown a change of a task's node, status or annotations."""

    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        """Forget a task that has been taken off its node. Unless it is gone `for_good`, it joins again at once."""

    def for_lost_pods(self, like: Task, pods: list[Pod]) -> list[Pod]:
        """Return the placeholder `pods` with their own claims in place of those of `like`.

        The placeholders stand for lost pods of a gang, and are copies of the surviving task `like`.
        """
        return pods

    def for_later_pod(self, pod: Pod) -> Pod:
        """Return a placeholder for a later stage's pod, without references to claims that do not exist yet."""
        return pod

    # ------------------------------------------------------------------ what it requires of a node

    def need(self, task: Task) -> Hashable | None:
        """Return what the task's own objects require of a node now. It becomes a part of the task's shape."""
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
        """Return the amounts that a task is charged for this kind, or would be if it is pending.

        They replace requests of the same name. The kind adds a task to `HeldResources.outdated` when the result may
        have changed.
        """
        return None

    def charge_on(self, task: Task, node: Node) -> Amounts | None:
        """Return what a pending task would take on a node; None if it does not fit, or its charge does not vary."""
        return None

    def charge_for(self, asked: Mapping[str, float]) -> Amounts:
        """Return the least that pods which do not exist yet would take, given the sum of their requests."""
        return {}

    # ------------------------------------------------------------------ what a leaving pod frees

    def hide_leftovers(self, node: Node) -> bool:
        """Make filters treat as free what a node's former pods still hold. Return whether to call `show_leftovers`."""
        return False

    def show_leftovers(self, node: Node) -> None:
        """Undo `hide_leftovers`."""

    def expire(self, steady: float) -> Iterable[str]:
        """Stop expecting overdue allocations of former pods to be released, and return the names of their nodes."""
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
        """Write this kind's own cells of a node's table row again, after its allocatable amounts were overwritten."""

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
        """Return the version of a changed object to record; None if the scheduler's decisions caused the change."""
        return obj
