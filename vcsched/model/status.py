"""Task statuses and the answers that filters give (spec 01 §2.6, §10).

Statuses are small integers, so that they can index a list of counts. `DUMP_CODE` maps each status to the number that
Volcano's cache dump has for it. A `Fit` says why one task does not fit one node.
"""

from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod

PENDING: Final = 0
ALLOCATED: Final = 1
PIPELINED: Final = 2
BINDING: Final = 3
BOUND: Final = 4
RUNNING: Final = 5
RELEASING: Final = 6
SUCCEEDED: Final = 7
FAILED: Final = 8
UNKNOWN: Final = 9
STATUSES: Final = 10

NAMES = (
    "Pending", "Allocated", "Pipelined", "Binding", "Bound",
    "Running", "Releasing", "Succeeded", "Failed", "Unknown",
)  # fmt: skip
DUMP_CODE = tuple(1 << status for status in range(STATUSES))

HOLDING = frozenset({ALLOCATED, BINDING, BOUND, RUNNING})  # "allocated class" of the spec
TERMINATED = frozenset({SUCCEEDED, FAILED})
EVICTABLE = frozenset({BOUND, RUNNING})

_FINISHED = {"Succeeded": SUCCEEDED, "Failed": FAILED}


def status_of(pod: Pod) -> int:
    """Return the task status that follows from the pod object alone (spec 01 §2.6)."""
    phase = pod.status.phase
    if phase in _FINISHED:
        return _FINISHED[phase]
    if phase not in ("Pending", "Running"):
        return UNKNOWN
    if pod.metadata.deletion_timestamp is not None:
        return RELEASING
    if phase == "Running":
        return RUNNING
    return BOUND if pod.spec.node_name else PENDING


# Codes of a filter's answer. UNSCHEDULABLE: an eviction may help; UNRESOLVABLE: it cannot.
SUCCESS: Final = 0
ERROR: Final = 1
UNSCHEDULABLE: Final = 2
UNRESOLVABLE: Final = 3
WAIT: Final = 4
SKIP: Final = 5


class Fit(NamedTuple):
    """One reason why a task does not fit a node; a filter returns `None` if the task fits.

    Set `stands` if the refusal stays valid until the pod itself changes. The filter is then not called again for the
    pod until that happens.
    """

    code: int
    reason: str
    stands: bool = False

    @staticmethod
    def unschedulable(reason: str) -> Fit:
        """Return the result for a task that does not fit now, but might after evictions from the node."""
        return Fit(UNSCHEDULABLE, reason)

    @staticmethod
    def unresolvable(reason: str) -> Fit:
        """Return the result for a task that does not fit, even after evictions from the node."""
        return Fit(UNRESOLVABLE, reason)

    @staticmethod
    def error(reason: str) -> Fit:
        """Return the result for a filter that has failed. The task counts as not fitting."""
        return Fit(ERROR, reason)
