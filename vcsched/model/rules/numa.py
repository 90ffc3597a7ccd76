"""NUMA: which CPUs a pod gets on a node whose kubelet pins CPUs and aligns them with NUMA nodes (spec 07 §1.6-1.7).

The kubelet makes its own choice when the pod starts. The pod fails if no CPUs suit the kubelet's policy. This module
predicts the kubelet's choice. So pods go only where they will be admitted, and the remaining NUMA nodes stay whole for
the next pod. A set of CPUs is stored as an integer with one bit for each CPU.
"""

from collections import Counter
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

NONE, BEST_EFFORT, RESTRICTED, SINGLE = "none", "best-effort", "restricted", "single-numa-node"
STATIC = "static"  # the CPU manager's policy that pins
NEVER = 1 << 30  # no number of NUMA nodes is enough


class Place(NamedTuple):
    """The position of a CPU in a machine. Core numbers are unique only within a socket."""

    numa: int
    socket: int
    core: int


class Layout:
    """The CPUs of a machine by NUMA node, socket and core. Nodes with the same hardware share one instance."""

    __slots__ = ("__weakref__", "_cores", "_sockets", "every", "ids", "numa", "places")

    def __init__(self, places: Mapping[int, Place]) -> None:
        self.places = places
        self.every = set_of(places)
        self.numa = _grouped({cpu: place.numa for cpu, place in places.items()})
        self.ids = tuple(sorted({place.numa for place in places.values()}))
        """The machine's id of each NUMA node, in the order of `numa`."""
        sockets = sorted({place.socket for place in places.values()})
        self._sockets = _grouped({cpu: place.socket for cpu, place in places.items()})
        cores = _grouped({cpu: (place.socket, place.core) for cpu, place in places.items()})
        self._cores = tuple((sockets.index(places[next(members(core))].socket), core) for core in cores)

    def touched(self, cpus: int) -> int:
        """Return how many NUMA nodes contain at least one of these CPUs."""
        return sum(1 for numa in self.numa if numa & cpus)

    def localities(self, *, with_sockets: bool) -> list[tuple[list[int], int]]:
        """Return the groups of CPUs that are close together, as (ids of the NUMA nodes in the group, CPU set) pairs.

        The list starts with one group for each NUMA node. With `with_sockets`, one group for each socket follows.
        Duplicate groups are left out.
        """
        nodes = list(zip(self.ids, self.numa, strict=True))
        sets = (*self.numa, *self._sockets) if with_sockets else self.numa
        return [([number for number, numa in nodes if numa & cpus], cpus) for cpus in dict.fromkeys(sets)]

    def narrowest(self, free: int, count: int) -> Sequence[int] | None:
        """Choose the fewest NUMA nodes that together have `count` of the `free` CPUs, preferring NUMA nodes with lower
        ids.

        Return the set of all CPUs of each chosen NUMA node, or None if the machine has too few free CPUs.
        """
        room = [(numa & free).bit_count() for numa in self.numa]
        size = _fewest(room, count)
        if size == NEVER:
            return None
        chosen: list[int] = []
        for place in reversed(range(len(room))):
            if count > 0 and _fewest(room[:place], count) > size:
                chosen.append(self.numa[place])
                size -= 1
                count -= room[place]
        return chosen

    def least(self, count: int) -> int:
        """Return how many NUMA nodes are needed to get `count` CPUs on an empty machine."""
        return _fewest([numa.bit_count() for numa in self.numa], count)

    def take(self, free: int, count: int) -> int:
        """Choose `count` of the free CPUs: whole sockets first, then whole cores, then single CPUs of partly used
        cores. `free` must have enough CPUs.
        """
        taken = 0
        for socket in self._sockets:
            if not socket & ~free and socket.bit_count() <= count:
                taken |= socket
                count -= socket.bit_count()
        whole = [(socket, core) for socket, core in self._cores if not core & ~(free & ~taken)]
        whole_in = Counter(socket for socket, _ in whole)
        for _, core in sorted(whole, key=lambda each: (whole_in[each[0]], each[0])):
            if core.bit_count() <= count:
                taken |= core
                count -= core.bit_count()
        return taken | self._pick(free & ~taken, taken, count) if count else taken

    def _pick(self, free: int, taken: int, count: int) -> int:
        """Choose `count` single CPUs. Prefer the socket with the most CPUs in `taken`, and then the socket and core
        with the fewest free CPUs.
        """

        def preference(place: int) -> tuple[int, int, int]:
            socket, core = self._cores[place]
            cpus = self._sockets[socket]
            return -(cpus & taken).bit_count(), (cpus & free).bit_count(), (core & free).bit_count()

        picked = 0
        for place in sorted((p for p, (_, core) in enumerate(self._cores) if core & free), key=preference):
            for cpu in members(self._cores[place][1] & free):
                if not count:
                    return picked
                picked |= 1 << cpu
                count -= 1
        return picked


class Cpus(NamedTuple):
    """The CPU state of a node: its layout, its kubelet's policies, and its free and reserved CPUs as bit sets."""

    layout: Layout
    cpu_manager: str
    policy: str  # of the kubelet's topology manager
    free: int | None  # None: nothing is said about CPUs
    reserved: int  # for the kubelet itself; may be free

    def without(self, taken: int) -> Cpus:
        """Return a copy in which the CPUs in `taken` are not free."""
        return self._replace(free=self.free & ~taken) if self.free and taken else self


class Given(NamedTuple):
    """The result of assigning pinned CPUs to a pod.

    `cpus` is the bit set of the pod's CPUs. If the assignment failed, `refused` names the container for which there are
    no suitable CPUs.
    """

    cpus: int
    refused: str = ""


def give(
    layout: Layout,
    free: int,
    policy: str,
    containers: Iterable[tuple[str, int]],
    *,
    spare: bool = False,
    ending: Container[str] = (),
) -> Given:
    """Assign CPUs to containers as a kubelet with this topology policy would.

    - `containers`: (name, number of CPUs) pairs.
    - `spare`: under the best-effort policy, skip a container for which too few CPUs are free, and do not refuse the
      pod.
    - `ending`: the names of the init containers that end before the later containers start.

    As in the kubelet, a later container can reuse the CPUs of the `ending` containers. The NUMA nodes of that container
    must then include the NUMA nodes of these CPUs. The pod keeps these CPUs even if no container reuses them.
    """
    given = reusable = 0
    for name, count in containers:
        left = free & ~given | reusable
        nodes = _spanning(layout, left, count, reusable)
        if nodes is None and spare and policy == BEST_EFFORT:
            continue
        if nodes is None or len(nodes) > _most(layout, policy, count):
            return Given(0, name)
        within = left if policy not in (BEST_EFFORT, RESTRICTED, SINGLE) else left & _union(nodes)
        taken = layout.take(within, count)
        given |= taken
        reusable = reusable | taken if name in ending else reusable & ~taken
    return Given(given)


def _spanning(layout: Layout, free: int, count: int, reusable: int) -> Sequence[int] | None:
    """Choose the fewest NUMA nodes that have `count` of the `free` CPUs, and that contain all CPUs in `reusable`.

    Return the CPU set of each chosen NUMA node, or None if there are too few free CPUs.
    """
    nodes = [numa for numa in layout.numa if numa & reusable]
    count -= (free & _union(nodes)).bit_count()
    if count <= 0:
        return nodes
    further = layout.narrowest(free & ~_union(nodes), count)
    return None if further is None else [*nodes, *further]


def _most(layout: Layout, policy: str, count: int) -> int:
    """Return how many NUMA nodes a container's `count` CPUs may be spread over under a topology policy."""
    if policy == SINGLE:
        return 1
    return layout.least(count) if policy == RESTRICTED else len(layout.numa)


def _fewest(room: Sequence[int], count: int) -> int:
    """Return how many NUMA nodes are needed to get `count` CPUs, or `NEVER` if all of them together have too few.

    `room` has the number of available CPUs of each NUMA node.
    """
    for number, most in enumerate(sorted(room, reverse=True), start=1):
        count -= most
        if count <= 0:
            return number
    return NEVER


# ---------------------------------------------------------------------- sets of CPUs


def set_of(cpus: Iterable[int]) -> int:
    """Return the bit set of these CPU numbers."""
    return _union(1 << cpu for cpu in cpus)


def _union(sets: Iterable[int]) -> int:
    united = 0
    for each in sets:
        united |= each
    return united


def members(cpus: int) -> Iterator[int]:
    """Yield the CPU numbers of a bit set, in ascending order."""
    while cpus:
        lowest = cpus & -cpus
        yield lowest.bit_length() - 1
        cpus ^= lowest


def _grouped(key_of: Mapping[int, object]) -> tuple[int, ...]:
    """Group CPUs by their key, and return a bit set for each group, in the order of the keys."""
    groups: dict[object, int] = {}
    for cpu, key in key_of.items():
        groups[key] = groups.get(key, 0) | 1 << cpu
    return tuple(groups[key] for key in sorted(groups))  # type: ignore[type-var]


MOST_CPUS = 4096  # a set with a higher number is a typing error, and would take all memory


def read_set(text: str) -> int:
    """Parse a CPU list such as "0,2-4" into a bit set. Raises ValueError for an invalid text."""
    cpus = 0
    for part in text.split(",") if text.strip() else ():
        first, dash, last = part.strip().partition("-")
        if not (first.isdecimal() and (last.isdecimal() if dash else True)):
            raise ValueError(f'{text!r} is no set of CPUs such as "0,2-4"')
        low, high = int(first), int(last or first)
        if not low <= high < MOST_CPUS:
            raise ValueError(f"{part.strip()!r} is no range of CPUs")
        cpus |= (1 << high + 1) - (1 << low)
    return cpus


def write_set(cpus: int) -> str:
    """Format a bit set of CPUs as a list such as "0,2-4"."""
    parts = []
    while cpus:
        first = (cpus & -cpus).bit_length() - 1
        length = (~(cpus >> first) & (cpus >> first) + 1).bit_length() - 1
        parts.append(f"{first}-{first + length - 1}" if length > 1 else f"{first}")
        cpus &= ~((1 << first + length) - 1)
    return ",".join(parts)
