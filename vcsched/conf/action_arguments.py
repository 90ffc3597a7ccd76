"""The arguments of the actions, for `check-conf` and the reference page (spec 04 §1)."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments


def _placing(args: Arguments) -> None:
    args.bool("predicateErrorCacheEnable", True, about="With `roleSkip`: a node that refuses a pod refuses its role.")


def _for_gangs(args: Arguments) -> None:
    args.int("maxDomains", 8, least=1, about="How many domains of one tier are compared for a whole gang.")
    args.bool("allowWholeBundle", True, about="Whether a job may fall below its minimum for a whole gang.")


def _evicting(args: Arguments) -> None:
    _placing(args)
    args.bool("wholeGangs", False, about="Choose victims for all pods of a gang together, as the gang actions do.")
    _for_gangs(args)


def _preempting(args: Arguments) -> None:
    _evicting(args)
    args.bool("enableTopologyAwarePreemption", False, about="With `preemptNoReprieve`: compare a sample of nodes.")
    args.int("minCandidateNodesPercentage", 10, about="The size of that sample, in percent of the nodes.")
    args.int("minCandidateNodesAbsolute", 1, about="Its least size.")
    args.int("maxCandidateNodesAbsolute", 100, about="Its greatest size.")
    args.int("topologyAwarePreemptWorkerNum", 16, about="Accepted without effect: the search has one thread.")


DECLARE: dict[str, Callable[[Arguments], None]] = {
    "allocate": _placing,
    "backfill": _placing,
    "preempt": _preempting,
    "reclaim": _evicting,
    "gangpreempt": _for_gangs,
    "gangreclaim": _for_gangs,
}
"""By action: a function that reads all its arguments, which declares them and reports wrong values."""
