"""Claims and volumes as the scheduler keeps them: what decides, and nothing else of their objects.

There may be as many as pods, so what is equal is shared. `resources.volumes` makes and changes them.
"""

from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.rules.volumes.requirements import Traits, VolumeRequirement
    from vcsched.model.task import Task


class Choice:
    """What was decided for a claim: one of the free volumes, or a new one near the node. It lasts while some pod holds
    it, and in a session several pods may try. `is_sent`: the API server is told, `is_written`: it has it."""

    __slots__ = ("holders", "is_sent", "is_written", "node", "volume")

    def __init__(self, node: str, volume: Volume | None) -> None:
        self.node = node
        self.volume = volume
        self.holders: set[str] = set()  # uids
        self.is_sent = self.is_written = False


class Claim:
    """A PersistentVolumeClaim. It is kept from when the first pod names it, so it may not exist yet."""

    __slots__ = (
        "choice", "exists", "flaw", "handle", "is_bound", "is_exclusive", "is_leaving", "is_lost", "key",
        "made_for", "owner", "placed", "selected_node", "uid", "users", "volume_name", "wish",
    )  # fmt: skip

    def __init__(self, key: str) -> None:
        self.key = key
        self.users: tuple[Task, ...] = ()
        self.made_for = ""  # uid of the pod whose generic ephemeral volume it is
        self.placed = 0  # how many of them are on nodes, as filters see it
        self.choice: Choice | None = None
        self.handle: tuple[str, str] | None = None  # what counts where its pods are (`resources.volumes.attachments`)
        self.forget()

    def forget(self) -> None:
        """The object is gone, or never was."""
        self.exists = self.is_bound = self.is_exclusive = self.is_lost = self.is_leaving = False
        self.uid = self.owner = self.volume_name = self.selected_node = self.flaw = ""
        self.wish: VolumeRequirement | None = None

    @property
    def name(self) -> str:
        return self.key.partition("/")[2]


class Volume(msgspec.Struct, eq=False, gc=False):
    """A PersistentVolume. It knows nothing that knows it, so the garbage collector need not."""

    name: str
    uid: str
    reach: Reach
    traits: Traits
    claim: str = ""  # key of the claim that it belongs to, or is kept for
    claim_uid: str = ""
    driver: str = ""  # its CSI driver, also where that stands in for Kubernetes itself
    handle: str = ""  # its name there
    is_free: bool = False  # by its object
    is_chosen: bool = False  # by us, which its object does not say yet
    flaw: str = ""  # why it cannot be used
