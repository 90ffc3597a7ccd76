"""The figures of a week, computed from the judge's findings."""

from collections.abc import Mapping
from typing import NamedTuple

from tests.system.week.judge import advice, evictions, facts, gangs, limits, order, reasons, scaling

LOWER, HIGHER = "at most", "at least"


class Figure(NamedTuple):
    """A row of the table. It has a bound in CI if `better` is `LOWER` or `HIGHER`; `parts` break it down."""

    name: str
    value: float
    better: str = ""
    parts: Mapping[str, float] = {}


def figures(findings):
    """Return the figures of each section of the table."""
    sums, hours = findings.sums, findings.hours
    return {
        "GPUs": _gpus(sums, hours),
        "Waiting": _waiting(sums, hours),
        "Limits": [
            *(Figure(f"{kind} checked", sums["checked"][kind]) for kind in (limits.BINDS, limits.EVICTIONS)),
            _total("limits broken", sums["limits"], LOWER),
        ],
        "Order of starts": [
            Figure(order.CONTESTED, sums["order"][order.CONTESTED]),
            *(Figure(kind, sums["order"][kind], LOWER) for kind in (order.BY_PRIORITY, order.BY_AGE)),
        ],
        "Evictions": [Figure(kind, sums["evictions"][kind], LOWER) for kind in (evictions.EVICTED, *evictions.FLAWS)],
        "Broken gangs": [
            Figure(gangs.RELEASED, sums["releases"][gangs.RELEASED]),
            Figure(gangs.USELESS, sums["releases"][gangs.USELESS], LOWER),
        ],
        "Reasons in explain": _reasons(sums, "explain"),
        "Reasons on pods": _reasons(sums, "pod"),
        "Jobs ahead in explain": _facts(sums, "ahead"),
        "Advice in helps": _advice(sums["helps"]),
        "Advice to raise a capability": _advice(sums["raise"]),
        "Log": [_total("errors", sums["errors"], LOWER)],
    }


def scaling_figures(findings):
    """Return the sections of a week with an autoscaler."""
    sums, hours = findings.sums, findings.hours
    evicted = scaling.CONSOLIDATED, scaling.EVICTED, scaling.NEEDLESS, scaling.BESIDE_RESERVED
    return {
        "GPUs": [
            Figure("GPU-hours of work, also on fixed nodes", round(sums["GPU-hours"]["working"])),
            Figure("GPU-hours of bought nodes", round(sums["GPU-hours"]["bought"])),
            Figure("of those, on empty nodes", round(sums["empty"].total())),
            Figure("longest time that a node was empty, min", round(60 * max(hours["empty"], default=0))),
            _total("GPU-hours held by broken gangs", sums["broken"]),
            Figure(scaling.LEFTOVER, sums["scaling"][scaling.LEFTOVER]),
        ],
        "Jobs that the pool could hold": [
            *_durations("waits of 10 minutes or more", "wait", hours["could hold"]),
            _total("hours of those waits", sums["could hold"]),
        ],
        "Evictions": [Figure(kind, sums["scaling"][kind]) for kind in evicted],
        "Reasons in explain": [Figure("samples", sums["explain"]["samples"]), _total("faults", sums["explain faults"])],
        "Log": [_total("errors", sums["errors"])],
    }


def _gpus(sums, hours):
    in_service = sums["GPU-hours"]["in service"]
    return [
        Figure("GPU-hours in service", round(in_service)),
        Figure("working, %", _percent(sums["GPU-hours"]["working"], in_service), HIGHER),
        Figure("idle beside a job that fits, %", _percent(sums["idle"].total(), in_service), LOWER),
        _total("the same in GPU-hours", sums["idle"]),
        Figure("lost to fragmentation, %", _percent(sums["fragmentation"].total(), in_service), LOWER),
        _total("GPU-hours lost to fragmentation", sums["fragmentation"]),
        _total("GPU-hours held by broken gangs", sums["broken"], LOWER),
        Figure("longest time that a gang was broken, h", _quantile(hours["broken"], 1), LOWER),
    ]


def _waiting(sums, hours):
    return [
        *_durations("waits of 10 minutes or more", "wait", hours["waits"]),
        Figure("waits over 24 h", sum(each > 24 for each in hours["waits"]), LOWER),
        *_durations("waits for a borrowed share", "wait for a share", hours["owed"]),
        _total("team-hours of those waits", sums["owed"], LOWER),
        _total("further team-hours, with shares by GPU type", sums["owed of type"], LOWER),
    ]


def _durations(title, name, hours):
    quantiles = {"median": 0.5, "p90": 0.9, "longest": 1}
    return [
        Figure(title, len(hours), LOWER),
        *(Figure(f"{label} {name}, h", _quantile(hours, part), LOWER) for label, part in quantiles.items()),
    ]


def _reasons(sums, topic):
    samples = sums[topic]["samples"]
    kinds = reasons.NAMES_CAUSE, reasons.RIGHT, reasons.NOT_MISLEADING, reasons.CHECKED
    return [
        Figure("samples", samples),
        *(Figure(f"{kind}, %", _percent(sums[topic][kind], samples), HIGHER) for kind in kinds),
        *_facts(sums, topic),
    ]


def _facts(sums, topic):
    results = sums[f"{topic} facts"]
    return [
        Figure("facts", results.total()),
        Figure("of those, only found plausible", results[facts.PLAUSIBLE]),
        _total("facts without a check", sums[f"{topic} unchecked"], LOWER),
        _total("faults", sums[f"{topic} faults"], LOWER),
    ]


def _advice(outcomes):
    return [
        Figure(advice.STARTS, outcomes[advice.STARTS], HIGHER),
        Figure(advice.FAILS, outcomes[advice.FAILS], LOWER),
        Figure(advice.NOT_FOLLOWED, outcomes[advice.NOT_FOLLOWED]),
    ]


def _total(name, amounts, better=""):
    return Figure(name, round(amounts.total()), better, {kind: round(amount) for kind, amount in amounts.items()})


def _percent(part, whole):
    return round(100 * part / whole, 1) if whole else 0.0


def _quantile(values, part):
    return round(sorted(values)[int(part * (len(values) - 1))], 1) if values else 0.0
