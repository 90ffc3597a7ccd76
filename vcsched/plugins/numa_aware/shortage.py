"""Describes to users what a node lacks for a pod that needs NUMA-aligned CPUs."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from vcsched.model.rules.numa import SINGLE, Cpus, give

if TYPE_CHECKING:
    from vcsched.model.rules.pinned_cpus import Wanted


class Shortage(NamedTuple):
    """A node's lack of aligned CPUs for one container.

    - `free`: the number of free CPUs in each NUMA node.
    - `needed`: the number of CPUs that the container needs.
    - `together`: the number of NUMA nodes that these CPUs may span.
    """

    free: Sequence[int]
    needed: int
    together: int

    @property
    def most(self) -> int:
        """The most free CPUs that the container could get from as many NUMA nodes as it may span."""
        return sum(sorted(self.free, reverse=True)[: self.together])

    def told(self, node: str) -> str:
        """Return the shortage as a sentence, such as `no NUMA node of n-7 has 8 free CPUs: 6 and 5`."""
        *first, last = map(str, self.free)
        listed = f"{', '.join(first)} and {last}" if first else last
        if self.together == 1:
            return f"no NUMA node of {node} has {self.needed} free CPUs: {listed}"
        return f"no {self.together} NUMA nodes of {node} have {self.needed} free CPUs: {listed}"


def shortage(cpus: Cpus, asked: Wanted, refused: str) -> Shortage:
    """Return what a node lacks for the `refused` container, after the earlier containers have got their CPUs."""
    containers = (*asked.inits, *asked.containers)
    place = [name for name, _ in containers].index(refused)
    free = (cpus.free or 0) & ~cpus.reserved
    lasting = [container for container in containers[:place] if container[0] not in asked.ending]
    left = free & ~give(cpus.layout, free, cpus.policy, lasting).cpus
    count = containers[place][1]
    together = 1 if cpus.policy == SINGLE else min(cpus.layout.least(count), len(cpus.layout.numa))
    return Shortage([(numa & left).bit_count() for numa in cpus.layout.numa], count, together)
