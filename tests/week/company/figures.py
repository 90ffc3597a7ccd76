"""The figures of the company, computed from its judge's findings."""

from tests.week.company import events, evictions
from tests.week.figures import HIGHER, LOWER, Figure, _durations, _facts, _percent, _total
from tests.week.judge import limits, order


def company_figures(findings):
    """Return the figures of each section of the table."""
    sums = findings.sums
    evicted = evictions.PREEMPTED, evictions.RECLAIMED, evictions.RELEASED, *evictions.FLAWS
    return {
        "Events": [Figure(kind, sums["events"][kind]) for kind in events.KINDS],
        "GPUs": _gpus(sums),
        "Waiting": _waiting(sums, findings.hours),
        "Evictions": [Figure(kind, sums["evictions"][kind], LOWER) for kind in evicted],
        "Limits": [
            *(Figure(f"{kind} checked", sums["checked"][kind]) for kind in (limits.BINDS, limits.EVICTIONS)),
            _total("limits broken", sums["limits"], LOWER),
        ],
        "Order of starts": [
            Figure(order.CONTESTED, sums["order"][order.CONTESTED]),
            *(Figure(kind, sums["order"][kind], LOWER) for kind in (order.BY_PRIORITY, order.BY_AGE)),
        ],
        "Reasons in explain": [Figure("samples", sums["explain"]["samples"]), *_facts(sums, "explain")],
        "Log": [_total("errors", sums["errors"], LOWER)],
    }


def _gpus(sums):
    in_service = sums["GPU-hours"]["in service"]
    return [
        Figure("GPU-hours in service", round(in_service)),
        Figure("working, %", _percent(sums["GPU-hours"]["working"], in_service), HIGHER),
        Figure("idle beside a job that fits, %", _percent(sums["idle"].total(), in_service), LOWER),
        Figure("lost to fragmentation, %", _percent(sums["fragmentation"].total(), in_service), LOWER),
    ]


def _waiting(sums, hours):
    return [
        *_durations("waits of 10 minutes or more", "wait", hours["waits"]),
        _total("hours of those waits, by the code of their reason", sums["waits"], LOWER),
        Figure("hours in which a ResourceQuota has no room for a job", round(sums["quota"]["hours"], 1), LOWER),
        Figure("hours in which replicas of servers wait", round(sums["waits by kind"]["ReplicaSet"], 1), LOWER),
        Figure("hours in which notebooks wait", round(sums["waits by kind"]["StatefulSet"], 1), LOWER),
    ]
