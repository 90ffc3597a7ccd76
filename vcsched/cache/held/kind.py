"""The interface of a kind of held resource, like Volcano's `Devices` or kube-scheduler's `AddPod` and `RemovePod`.

Each kind connects its own allocator to the scheduler through this interface, so the scheduler need not know the kinds.
Every method but `applies` has a default that does nothing. Methods about a pod are called only if `applies` was true
for that pod, so a pod without held resources costs nothing.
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
    """The kinds of API objects whose events go into a recording for `vcsched replay`."""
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
        """Update this kind's state after a task changed its status, its node, or `task.hidden`.

        A task is hidden from filters after a session has evicted it. `old` is the task's previous node, and
        `was_hidden` the previous value of `task.hidden`. A session may undo the change with a second call.
        """

    def observed(self, task: Task) -> None:
        """Update this kind's state after the watch has shown a change of a task's node, status or annotations."""

    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        """Forget a task that was removed from the cluster state. `old` is the node that it was on.

        If `for_good` is false, the task is only being reinserted, and `join` follows at once.
        """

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
        """Return whether this kind may rule out a node even if the node's free amounts cover the task's request.

        A volume that exists in only one zone is an example.
        """
        return True

    def ties(self, task: Task) -> bool:
        """Return whether the placement of another pod can restrict this task's nodes, as with a shared claim."""
        return False

    def rivals(self, task: Task) -> list[Task]:
        """Return the other pods, placed or pending, that cannot run at the same time as `task` on any node."""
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
        """Return the amounts that a pending task would be charged if it were placed on `node`.

        Return None if the task does not fit there, or if its charge is the same on every node.
        """
        return None

    def charge_for(self, asked: Mapping[str, float]) -> Amounts:
        """Return the least that pods which do not exist yet would be charged. `asked` is the sum of their requests."""
        return {}

    # ------------------------------------------------------------------ what a leaving pod frees

    def hide_leftovers(self, node: Node) -> bool:
        """Make filters treat a node's leftovers as free: resources still allocated to pods that have left it.

        Return True if the caller must undo this with `show_leftovers`.
        """
        return False

    def show_leftovers(self, node: Node) -> None:
        """Undo `hide_leftovers`."""

    def expire(self, steady: float) -> Iterable[str]:
        """Stop expecting the release of resources that have stayed allocated for too long after their pods were gone.

        `steady` is the current steady time. Return the names of the affected nodes.
        """
        return ()

    # ------------------------------------------------------------------ the bind

    def pre_bind_steps(self) -> Iterable[PreBindStep]:
        """Return the steps that must finish before a pod of this kind is bound, such as provisioning its volumes.

        This is called once, when the cache is built.
        """
        return ()

    def annotations(self, task: Task) -> dict[str, str] | None:
        """Return the annotations that the bind adds to the task's pod, or None."""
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
        """Write this kind's values into a node's row of the node table again, after the row was overwritten."""

    def node_gone(self, node: Node) -> None:
        """Forget a deleted node. Its tasks have left it."""

    def settle(self) -> None:
        """Recompute the state that was marked as outdated. It is called once after each batch of events."""

    def is_loading(self) -> bool:
        """Return whether this kind is still reading its data after the scheduler's start.

        Pods that use the kind must wait.
        """
        return False

    def begin_session(self) -> None:
        """Prepare for a session."""

    # ------------------------------------------------------------------ simulations and recordings

    def simulate(self) -> None:
        """Switch to simulation: assume that controllers and node agents react at once when a pod is placed or ends."""

    def objects(self) -> Iterable[Object]:
        """Return this kind's current API objects, which form the initial state of a recording for `vcsched replay`."""
        return ()

    def for_recording(self, obj: Object) -> Object | None:
        """Return the version of a changed object that goes into a recording.

        Return None if the change only results from the scheduler's own decisions.
        """
        return obj
