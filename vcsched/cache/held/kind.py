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
    """The annotations that it reads, unless the scheduler knows them. A recording leaves out all others."""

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
        """Take in a task's pod after the API server has reported a change of its node, status or annotations."""

    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        """Forget a task that has been taken off its node. Unless it is gone `for_good`, it joins again at once."""

    def for_lost_pods(self, like: Task, pods: list[Pod]) -> list[Pod]:
        """Return the placeholders for lost pods, which are copies of a surviving one, with objects of their own instead
        of those that the survivor holds."""
        return pods

    def for_later_pod(self, pod: Pod) -> Pod:
        """Return the placeholder for a pod of a later stage, without the objects that may be created with that pod."""
        return pod

    # ------------------------------------------------------------------ what it requires of a node

    def need(self, task: Task) -> Hashable | None:
        """Return what the task's own objects require of a node now. It becomes a part of the task's shape."""
        return None

    def awaits_objects(self, task: Task) -> bool:
        """Return whether a new pod cannot be placed until a controller has created or bound one of its objects."""
        return False

    def is_selective(self, task: Task) -> bool:
        """Return whether the task may not fit a node that has the amounts of its request."""
        return True

    def ties(self, task: Task) -> bool:
        """Return whether the node of another pod can decide where this one may go."""
        return False

    def rivals(self, task: Task) -> list[Task]:
        """Return the other pods, placed or pending, that cannot run at the same time as this one on any node."""
        return []

    # ------------------------------------------------------------------ what it charges

    def offered(self, node: Node) -> Amounts:
        """Return the amounts that a node has of this kind. They replace allocatable amounts of the same name."""
        return {}

    def charge(self, task: Task) -> Charge | None:
        """Return what the task takes, or would take if it is pending. The amounts replace requests of the same name.
        The kind adds a task to `HeldResources.outdated` when the answer may have changed."""
        return None

    def charge_on(self, task: Task, node: Node) -> Amounts | None:
        """Return what a pending task would take on a node; None if it does not fit, or its charge does not vary."""
        return None

    def charge_for(self, asked: Mapping[str, float]) -> Amounts:
        """Return the least that pods which do not exist yet would take, given the sum of their requests."""
        return {}

    # ------------------------------------------------------------------ what a leaving pod frees

    def hide_leftovers(self, node: Node) -> bool:
        """Let filters see as free what a node's former pods still hold. Returns whether that has to be undone."""
        return False

    def show_leftovers(self, node: Node) -> None:
        """Undo `hide_leftovers`."""

    def expire(self, steady: float) -> Iterable[str]:
        """Stop counting on leftovers that are overdue, and return the names of their nodes."""
        return ()

    # ------------------------------------------------------------------ the bind

    def pre_bind_steps(self) -> Iterable[PreBindStep]:
        """Return the work at the API server that binds wait for. It is called once."""
        return ()

    def annotations(self, task: Task) -> dict[str, str] | None:
        """Return annotations for the task's bind."""
        return None

    def locks(self, task: Task) -> list[str]:
        """Return the node annotations that must be taken before the task is bound."""
        return []

    def awaits_admissions(self, task: Task) -> bool:
        """Return whether the task's bind must wait until the kubelet has admitted the node's earlier pods."""
        return False

    # ------------------------------------------------------------------ nodes and time

    def node_changed(self, node: Node, *, is_new: bool) -> str:
        """Read a node's object. Returns what is wrong with it, or ""."""
        return ""

    def capacity_written(self, node: Node) -> None:
        """Write this kind's own cells of a node again, after its allocatable amounts were written."""

    def node_gone(self, node: Node) -> None:
        """Forget a deleted node. Its tasks have left it."""

    def settle(self) -> None:
        """Read what has been marked as outdated, once for all events of a drain."""

    def is_loading(self) -> bool:
        """Return whether the kind's pods cannot be placed yet, because something is still being read after a start."""
        return False

    def begin_session(self) -> None:
        """Prepare for a session."""

    # ------------------------------------------------------------------ simulations and recordings

    def simulate(self) -> None:
        """Assume from now on that controllers and node agents follow every placement and every end at once."""

    def objects(self) -> Iterable[Object]:
        """Return the objects with which a recording begins."""
        return ()

    def for_recording(self, obj: Object) -> Object | None:
        """Return what is recorded of a new version of an object; None if it only follows from decisions."""
        return obj
