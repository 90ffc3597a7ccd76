"""The figures of the company, computed from its judge's findings."""

from tests.system.week.company import events, evictions, replicas
from tests.system.week.figures import HIGHER, LOWER, Figure, _durations, _facts, _percent, _total, figures


def company_figures(findings):
    """Return the figures of each section of the table."""
    sums, shared = findings.sums, figures(findings)
    evicted = evictions.PREEMPTED, evictions.RECLAIMED, evictions.RELEASED, *evictions.FLAWS
    return {
        "Events": [Figure(kind, sums["events"][kind]) for kind in events.KINDS],
        "GPUs": _gpus(sums),
        "Waiting": _waiting(sums, findings.hours),
        "Evictions": [Figure(kind, sums["evictions"][kind], LOWER) for kind in evicted],
        "Limits": shared["Limits"],
        "Order of starts": shared["Order of starts"],
        "Reasons in explain": [Figure("samples", sums["explain"]["samples"]), *_facts(sums, "explain")],
        "Log": shared["Log"],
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
        Figure(replicas.OUTRANKING, round(sums["replicas"].total(), 1), LOWER),
        Figure("hours in which notebooks wait", round(sums["waits by kind"]["StatefulSet"], 1), LOWER),
    ]
