"""PersistentVolumeClaims and PersistentVolumes, reduced to the fields that scheduling needs.

There may be as many of these objects as pods, so they share equal values to save memory. `resources.volumes` creates
and updates them.
"""

from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.rules.volumes.requirements import Traits, VolumeRequirement
    from vcsched.model.task import Task


class Choice:
    """The volume chosen for an unbound claim.

    - `volume`: the chosen free volume, or None if a new volume is to be provisioned for `node`.
    - `holders`: the uids of the pods that rely on the choice. There can be several, because pods may share a claim. The
      choice is dropped when no holder is left.
    - `is_sent`: the choice has been sent to the API server.
    - `is_written`: that write has succeeded.
    """

    __slots__ = ("holders", "is_sent", "is_written", "node", "volume")

    def __init__(self, node: str, volume: Volume | None) -> None:
        self.node = node
        self.volume = volume
        self.holders: set[str] = set()  # uids
        self.is_sent = self.is_written = False


class Claim:
    """The state of a PersistentVolumeClaim. It is tracked as soon as a pod names the claim, so the object may not exist
    yet.
    """

    __slots__ = (
        "choice",
        "exists",
        "flaw",
        "handle",
        "is_bound",
        "is_exclusive",
        "is_leaving",
        "is_lost",
        "key",
        "made_for",
        "owner",
        "placed",
        "requirement",
        "selected_node",
        "uid",
        "users",
        "volume_name",
    )  # fmt: skip

    def __init__(self, key: str) -> None:
        self.key = key
        self.users: tuple[Task, ...] = ()
        self.made_for = ""  # uid of the pod whose generic ephemeral volume it is
        self.placed = 0  # how many of its users are on nodes, as filters see it
        self.choice: Choice | None = None
        self.handle: tuple[str, str] | None = None  # counted against attach limits (`resources.volumes.attachments`)
        self.forget()

    def forget(self) -> None:
        """Reset the claim to the state in which its API object does not exist."""
        self.exists = self.is_bound = self.is_exclusive = self.is_lost = self.is_leaving = False
        self.uid = self.owner = self.volume_name = self.selected_node = self.flaw = ""
        self.requirement: VolumeRequirement | None = None

    def invalidate_shapes(self) -> None:
        """Make the pods that use this claim compute their shapes again."""
        for user in self.users:
            user.match_version = -1

    @property
    def name(self) -> str:
        return self.key.partition("/")[2]


class Volume(msgspec.Struct, eq=False, gc=False):
    """A PersistentVolume. It is part of no reference cycle, so the garbage collector does not track it."""

    name: str
    uid: str
    reach: Reach
    traits: Traits
    claim: str = ""  # key of the claim that it belongs to, or is kept for
    claim_uid: str = ""
    driver: str = ""  # its CSI driver, also for a migrated in-tree volume
    handle: str = ""  # the driver's id for it
    is_free: bool = False  # according to its API object
    is_chosen: bool = False  # chosen for a claim, which its API object does not show yet
    flaw: str = ""  # why it cannot be used
