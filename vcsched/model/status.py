"""Task statuses and the answers that filters give (spec 01 §2.6, §10).

Statuses are small integers, so that they index lists of counts; `DUMP_CODE` has the numbers of the
reference's dump. A `Fit` says why one task does not fit one node.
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
    """The status that the API object alone gives (spec 01 §2.6)."""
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
    """One reason why a task does not fit; `None` instead of a `Fit` means that it fits. One that `stands` is good until
    something about the pod itself changes, so it is not asked for again before."""

    code: int
    reason: str
    stands: bool = False

    @staticmethod
    def unschedulable(reason: str) -> Fit:
        """It does not fit now; evicting pods from the node may help."""
        return Fit(UNSCHEDULABLE, reason)

    @staticmethod
    def unresolvable(reason: str) -> Fit:
        """It does not fit, and evicting pods does not help."""
        return Fit(UNRESOLVABLE, reason)

    @staticmethod
    def error(reason: str) -> Fit:
        """The filter failed; the task counts as not fitting."""
        return Fit(ERROR, reason)
