"""Counts the volumes of each driver on each node, against the node's attachment limits (spec 06 §2.13).

Each distinct volume counts once. A volume counts if a pod on the node uses it, or if it is still attached there. An
unbound claim counts as one volume. The counts are updated with every placement.

Each driver that has a limit on some node gets a resource column in the node table's `view_alloc` and `view_used`. These
hold a node's limit and its count, so the filter reads just two cells.
"""

from collections import Counter
from functools import lru_cache
from typing import TYPE_CHECKING

from vcsched.resources.stale_allocations import StaleAllocations

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.objects import CSINode, VolumeAttachment
    from vcsched.model.node import Node
    from vcsched.model.rules.volumes.objects import Claim, Volume
    from vcsched.model.task import Task

Handle = tuple[str, str]
"""Identifies a volume for counting attachments, as (the resource that counts its driver's volumes, the volume's name).

For a claim that has no volume yet, the claim's key takes the place of the name.
"""


Volumes = dict[str, dict[Handle, int]]

_PREFIX = "volumes of "

DETACH_S = 420.0
"""For how many seconds a volume that no pod uses is still expected to be detached.

Kubernetes forces a detach after six minutes.
"""


@lru_cache(maxsize=1_000)
def resource_of(driver: str) -> str:
    """Return the name of the resource that counts a driver's volumes. No pod can request a resource of this name."""
    return _PREFIX + driver


class Attachments:
    """Counts the attached volumes of each node by driver, and keeps the nodes' attachment limits.

    Nodes are keyed by name, because a VolumeAttachment may arrive before its Node.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self._limits: dict[str, dict[str, int]] = {}  # node -> resource -> how many
        self._used: Volumes = {}  # node -> volume -> pods there that have it
        self._attached: Volumes = {}  # node -> volume -> number of VolumeAttachments
        self._hidden: Volumes = {}  # taken out of `_attached` during a dry run
        self.leftovers = StaleAllocations(DETACH_S, self._unused)
        self.limited = 0  # how many drivers have a limit somewhere
        self._by_name: dict[str, tuple[str, Handle]] = {}  # attachment -> node, volume
        self._without_volume: dict[str, dict[str, VolumeAttachment]] = {}  # by the name of an unseen volume

    # ------------------------------------------------------------------ volumes on nodes

    def placed(self, task: Task, node: Node) -> None:
        """Count a pod's volumes on a node, after the pod was placed there or is no longer hidden from filters as a
        victim.
        """
        for claim in task.volume_claims:
            claim.placed += 1
            if claim.handle is not None:
                self._add(self._used, self._attached, node.name, claim.handle)
        for disk in task.disks:
            self._add(self._used, self._attached, node.name, disk)

    def removed(self, task: Task, node: Node) -> None:
        """Stop counting a pod's volumes on a node, after the pod has left it or was hidden from filters as a victim."""
        for claim in task.volume_claims:
            claim.placed -= 1
            if claim.handle is not None:
                self._take(self._used, self._attached, node.name, claim.handle)
        for disk in task.disks:
            self._take(self._used, self._attached, node.name, disk)

    def is_used(self, node: Node, handle: Handle) -> bool:
        """Return whether a pod on a node uses this volume."""
        return handle in self._used.get(node.name, ())

    def _add(self, here: Volumes, there: Volumes, name: str, handle: Handle) -> None:
        """Count one more use of the volume `handle` on the node `name`, in the table `here`.

        There are two tables of uses: one for pods and one for VolumeAttachments. `here` is one of them, and `there` is
        the other. The node's volume count grows only if neither table had the volume.
        """
        counts = here.get(name)
        if counts is None:
            counts = here[name] = {}
        before = counts.get(handle, 0)
        counts[handle] = before + 1
        if not before and not (there and handle in there.get(name, ())):
            self._show_change(name, handle[0], 1)

    def _take(self, here: Volumes, there: Volumes, name: str, handle: Handle) -> None:
        counts = here[name]
        if counts[handle] > 1:
            counts[handle] -= 1
            return
        del counts[handle]
        if not counts:
            del here[name]
        if not (there and handle in there.get(name, ())):
            self._show_change(name, handle[0], -1)

    def _show_change(self, name: str, resource: str, sign: int) -> None:
        column = self._cluster_state.space.index.get(resource)
        if column is not None and (node := self._cluster_state.nodes_by_name.get(name)) is not None:
            self._cluster_state.nodes.cells.view_used[column][node.row] += sign

    def identify(self, claim: Claim, driver: str, volume: str) -> None:
        """Set the driver and the volume under which a claim counts against the attachment limits of nodes.

        If `driver` is "", the claim does not count.
        """
        handle = (resource_of(driver), volume or claim.key) if driver else None
        if handle == claim.handle:
            return
        nodes = [user.node for user in claim.users if user.node is not None and not user.hidden]
        for node in nodes:
            if claim.handle is not None:
                self._take(self._used, self._attached, node.name, claim.handle)
            if handle is not None:
                self._add(self._used, self._attached, node.name, handle)
            self._cluster_state.room_log.rows.append(node.row)
        claim.handle = handle

    # ------------------------------------------------------------------ what CSINodes and VolumeAttachments say

    def limits_came(self, obj: CSINode) -> bool:
        """Store the attachment limits of a CSINode.

        Return True if this is the first node with a limit for one of its drivers.
        """
        limits = {
            resource_of(driver.name): driver.allocatable.count
            for driver in obj.spec.drivers
            if driver.allocatable is not None and driver.allocatable.count is not None
        }
        return self._set_limits(obj.metadata.name, limits)

    def limits_gone(self, name: str) -> None:
        self._set_limits(name, {})

    def _set_limits(self, name: str, limits: dict[str, int]) -> bool:
        if limits == self._limits.get(name, {}):
            return False
        self._limits[name] = limits
        if not limits:
            del self._limits[name]
        known = self._cluster_state.space.index
        if new := [resource for resource in limits if resource not in known]:
            self._cluster_state.space.offer(new)
            self.limited += len(new)
            for node in self._cluster_state.nodes_by_name.values():
                self.show(node)
        if name in self._cluster_state.nodes_by_name:
            self.show(self._cluster_state.nodes_by_name[name])
        self._log(name)
        return bool(new)

    def has_attachments(self, node: Node) -> bool:
        """Return whether a node has both VolumeAttachments and an attachment limit."""
        return node.name in self._attached and node.name in self._limits

    def hide(self, node: Node) -> None:
        """Until `unhide`, stop counting the volumes that are attached to a node although no pod there uses them.

        Such volumes are expected to be detached soon. A volume whose detach is overdue still counts.
        """
        attached = self._hidden[node.name] = self._attached[node.name]
        self.leftovers.follow(node.name)
        self._attached[node.name] = {each: 1 for each in attached if self.leftovers.is_overdue(node.name, each)}
        self.show(node)
        self._cluster_state.room_log.rows.append(node.row)

    def unhide(self, node: Node) -> None:
        """Undo `hide`: count all volumes that are attached to the node again, even if no pod uses them."""
        self._attached[node.name] = self._hidden.pop(node.name)
        self.show(node)
        self._cluster_state.room_log.rows.append(node.row)

    def detach_unused(self, node: Node) -> None:
        """Drop the VolumeAttachments of a node whose volumes no pod uses. For simulations, in which no controller does
        so.
        """
        if unused := self._unused(node.name):
            places = {(node.name, handle) for handle in unused}
            for name in [name for name, place in self._by_name.items() if place in places]:
                self.attachment_gone(name)

    def _unused(self, name: str) -> list[Handle]:
        """Return the volumes that are attached to a node although none of its pods uses them."""
        used = self._used.get(name, ())
        return [handle for handle in self._attached.get(name, ()) if handle not in used]

    def has_limit(self, resource: str) -> bool:
        """Return whether any node has ever had an attachment limit for the driver whose volumes `resource` counts."""
        return resource in self._cluster_state.space.index

    def attachment_came(self, obj: VolumeAttachment, volume: Volume | None) -> None:
        """Count a VolumeAttachment on its node, under the volume's handle.

        `volume` is the attached PersistentVolume, or None if that has not been seen yet. The attachment is then counted
        later, by `volume_came`.
        """
        name, attached = obj.metadata.name, obj.spec.source.persistent_volume_name
        self.attachment_gone(name)
        if volume is None and attached:
            self._without_volume.setdefault(attached, {})[name] = obj
        elif volume is not None and volume.handle and obj.spec.attacher and obj.spec.node_name:
            place = self._by_name[name] = (obj.spec.node_name, (resource_of(obj.spec.attacher), volume.handle))
            self._add(self._attached, self._used, *place)
            self._log(place[0])

    def volume_came(self, volume: Volume) -> None:
        """Count the VolumeAttachments that arrived before this volume did."""
        for obj in self._without_volume.pop(volume.name, {}).values():
            self.attachment_came(obj, volume)

    def attachment_gone(self, name: str) -> None:
        for waiting in self._without_volume.values():
            waiting.pop(name, None)
        place = self._by_name.pop(name, None)
        if place is not None:
            self._take(self._attached, self._used, *place)
            self._log(place[0])

    def _log(self, name: str) -> None:
        node = self._cluster_state.nodes_by_name.get(name)
        if node is not None:
            for log in (self._cluster_state.room_log, self._cluster_state.freed_log):
                log.rows.append(node.row)

    # ------------------------------------------------------------------ the node table

    def show(self, node: Node) -> None:
        """Write a node's attachment limits and volume counts into its row of the node table.

        Each limit is stored plus one, so that 0 means no limit.
        """
        cells, index, limits = (
            self._cluster_state.nodes.cells,
            self._cluster_state.space.index,
            self._limits.get(node.name, {}),
        )
        there = Counter(resource for resource, _ in self.volumes_on(node.name))
        for resource, column in index.items():
            if resource.startswith(_PREFIX):
                cells.view_alloc[column][node.row] = limits[resource] + 1 if resource in limits else 0
                cells.view_used[column][node.row] = there[resource]

    def is_beyond(self, node: Node, resource: str, count: int) -> bool:
        """Return whether `count` more volumes of a driver would exceed a node's attachment limit."""
        limit = self._limits.get(node.name, {}).get(resource)
        if limit is None:
            return False
        return sum(handle[0] == resource for handle in self.volumes_on(node.name)) + count > limit

    def limits_of(self, name: str) -> Mapping[str, int]:
        """Return a node's attachment limits, by the resource name of each driver."""
        return self._limits.get(name, {})

    def volumes_on(self, name: str) -> set[Handle]:
        """Return the distinct volumes that count against a node's attachment limits."""
        return {*self._used.get(name, ()), *self._attached.get(name, ())}
