"""CPUs and NUMA nodes: hints, how they are merged, and which CPUs are taken (spec 07 §1.6-1.7)."""

import itertools
from collections.abc import Callable, Collection, Hashable
from typing import Any, NamedTuple


class Cpu(NamedTuple):
    """Where a CPU is."""

    numa: int
    socket: int
    core: int


Machine = dict[int, Cpu]
Cpus = set[int]


class Hint(NamedTuple):
    """NUMA nodes that would do (None: any), and whether none would do better."""

    nodes: frozenset[int] | None
    preferred: bool


def read_cpus(text: str) -> Cpus:
    """ "0,2-4" as a set."""
    found: Cpus = set()
    for part in filter(None, text.split(",")):
        first, _, last = part.partition("-")
        found |= set(range(int(first), int(last or first) + 1))
    return found


def numa_nodes(machine: Machine) -> list[int]:
    return sorted({cpu.numa for cpu in machine.values()})


def hints(machine: Machine, available: Cpus, request: int) -> list[Hint]:
    """Every set of NUMA nodes with enough available CPUs; those are preferred that are as small as can be."""
    ids = numa_nodes(machine)
    smallest, found = len(ids), []
    for size in range(1, len(ids) + 1):
        for nodes in itertools.combinations(ids, size):
            inside = {number for number, cpu in machine.items() if cpu.numa in nodes}
            if len(inside) >= request:
                smallest = min(smallest, size)
            if len(inside & available) >= request:
                found.append(frozenset(nodes))
    return [Hint(nodes, len(nodes) == smallest) for nodes in found]


def merge(policy: str, lists: list[list[Hint] | None], ids: Collection[int]) -> Hint:
    """The best NUMA nodes for all resources together; None stands for a resource that does not care."""
    choices = [[Hint(None, True)] if each is None else each or [Hint(None, False)] for each in lists]
    if policy == "single-numa-node":
        choices = [[h for h in each if h.preferred and (h.nodes is None or len(h.nodes) == 1)] for each in choices]
    best = Hint(frozenset(ids), False)
    for combination in itertools.product(*choices):
        nodes = frozenset(ids)
        for hint in combination:
            nodes &= nodes if hint.nodes is None else hint.nodes
        merged = Hint(nodes, all(hint.preferred for hint in combination))
        if nodes and (not merged.preferred, *width(merged)) < (not best.preferred, *width(best)):
            best = merged
    return best


def width(hint: Hint) -> tuple[int, int]:
    """Fewer NUMA nodes first, then the smaller mask."""
    assert hint.nodes is not None
    return len(hint.nodes), sum(2**node for node in hint.nodes)


def admits(policy: str, best: Hint) -> bool:
    return best.preferred or policy not in ("restricted", "single-numa-node")


def allocate(machine: Machine, available: Cpus, nodes: Collection[int], request: int) -> Cpus:
    """CPUs of these NUMA nodes as far as there are some, the rest from anywhere; none if there are too few."""
    aligned = {number for number in available if machine[number].numa in nodes}
    first = take(machine, aligned, min(request, len(aligned)))
    assert first is not None
    rest = take(machine, available - first, request - len(first))
    return set() if rest is None else first | rest


def take(machine: Machine, available: Cpus, count: int) -> Cpus | None:
    """So many CPUs: whole sockets, whole cores, then single ones (with the tests as they are meant, 07 §14.1)."""
    if count > len(available):
        return None
    left, taken = set(available), set[int]()

    def socket(number: int) -> Hashable:
        return machine[number].socket

    def core(number: int) -> Hashable:
        return machine[number].socket, machine[number].core

    def whole(part: Callable[[int], Hashable]) -> dict[Any, Cpus]:
        """The sockets or cores of which nothing is used."""
        groups: dict[Any, Cpus] = {}
        for number in machine:
            groups.setdefault(part(number), set()).add(number)
        return {key: cpus for key, cpus in sorted(groups.items()) if cpus <= left}

    def use(cpus: Cpus) -> None:
        left.difference_update(cpus)
        taken.update(cpus)

    for cpus in whole(socket).values():
        if count - len(taken) >= len(machine) // len(set(map(socket, machine))):
            use(cpus)
    cores = whole(core)
    free_cores = [key[0] for key in cores]
    for _, cpus in sorted(cores.items(), key=lambda item: (free_cores.count(item[0][0]), item[0])):
        if count - len(taken) >= len(machine) // len(set(map(core, machine))):
            use(cpus)

    def preference(number: int) -> tuple[Any, ...]:
        of_socket = [other for other in machine if socket(other) == socket(number)]
        of_core = [other for other in of_socket if core(other) == core(number)]
        used = len(taken.intersection(of_socket))
        return -used, len(left.intersection(of_socket)), len(left.intersection(of_core)), core(number), number

    use(set(sorted(left, key=preference)[: count - len(taken)]))
    return taken
