"""Checks whether a request still fits within a limit, and builds the message if it does not.

Only requested resources are compared: a queue that is over its memory limit still admits a job that requests only
cpu. The comparison is exact, and `pods` is not limited. Spec 05 §1.1 (`FIT`), §17.2.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import NamedTuple

from vcsched.kube.keys import PODS


class Excess(NamedTuple):
    """A resource for which a request would exceed a limit: `taken`, the present usage, plus `asked` is above `limit`.

    The amounts are in the unit of the resource.
    """

    name: str
    taken: float
    limit: float
    asked: float

    @property
    def missing(self) -> float:
        """The amount by which the limit would have to be raised."""
        return self.taken + self.asked - self.limit


def excesses(asked: Mapping[str, float], taken: Callable[[str], float], limit: Callable[[str], float]) -> list[Excess]:
    """Return the resources of which `asked` requests more than is left under a limit, in the order of `asked`.

    The callbacks `taken(name)` and `limit(name)` return a resource's usage and its limit.
    """
    found = []
    for name, amount in asked.items():
        if name == PODS or amount <= 0:
            continue
        held, most = taken(name), limit(name)
        if held + amount > most:
            found.append(Excess(name, held, most, amount))
    return found


def listed(text: str, word: str, found: Iterable[Excess]) -> str:
    """Return Volcano's message that lists exceeded resources, such as `queue resource quota insufficient: insufficient
    cpu, insufficient memory`.

    In that example, `text` is the part before the colon, and `word` is "insufficient".
    """
    return f"{text}: " + ", ".join(f"{word} {excess.name}" for excess in found)
