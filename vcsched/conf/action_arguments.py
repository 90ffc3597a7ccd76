"""The arguments of the actions, for `check-conf` and the reference page (spec 04 §1)."""

from collections.abc import Callable
from math import inf
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments


def _placing(args: Arguments) -> None:
    args.bool("predicateErrorCacheEnable", True, about="With `roleSkip`: a node that refuses a pod refuses its role.")


def nomination_ttl_s(args: Arguments) -> float:
    """Return the argument `nominationTTLSeconds` of `allocate`, or infinity if nominations do not expire."""
    about = "With `gangVictimScope: all`: how long a gang waits for its victims while other nodes idle; 0 is no limit."
    return float(args.int("nominationTTLSeconds", 600, least=0, about=about)) or inf


def _allocating(args: Arguments) -> None:
    _placing(args)
    nomination_ttl_s(args)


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


def patience_s(args: Arguments) -> float:
    """Return the argument `patience` of `reclaim` or `gangreclaim`, in seconds.

    It is the longest time for which a queue puts off reclaiming its share, so that running pods can finish.
    """
    about = "The longest that a queue waits for its own share to spare running work; `0s` reclaims at once."
    return args.duration_s("patience", "24h", may_be_zero=True, about=about)


def protection_limit_s(args: Arguments) -> float:
    """Return the argument `protectionLimit` of `reclaim` or `gangreclaim` in seconds, or infinity if it is not set."""
    about = "The protection limit of the queues for which none is stated; without it, they have none."
    args.declare("protectionLimit", "duration", "", about)
    if "protectionLimit" not in set(args):
        return inf
    return args.duration_s("protectionLimit", "1h", may_be_zero=True, about=about)  # an hour, if it is unreadable


def _reclaiming(args: Arguments) -> None:
    _evicting(args)
    patience_s(args)
    protection_limit_s(args)


def _reclaiming_for_gangs(args: Arguments) -> None:
    _for_gangs(args)
    patience_s(args)
    protection_limit_s(args)


DECLARE: dict[str, Callable[[Arguments], None]] = {
    "allocate": _allocating,
    "backfill": _placing,
    "preempt": _preempting,
    "reclaim": _reclaiming,
    "gangpreempt": _for_gangs,
    "gangreclaim": _reclaiming_for_gangs,
}
"""For each action, a function that reads all the action's arguments.

Reading an argument from `Arguments` records its type and default, and warns about an invalid value.
"""
