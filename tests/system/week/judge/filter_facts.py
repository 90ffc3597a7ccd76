"""Checks of the facts in a reason that counts the nodes by the filter that refuses them.

`facts.py` says what a check gets and returns.
"""

from tests.system.week.judge.phrases import Plausible, has_name, says
from tests.system.week.objects import GPU


def _could_refuse(now, job, reason):
    """Return how many nodes a filter's reason is true of, or None for an unknown reason."""
    if reason.startswith("Insufficient "):
        return sum(not job.slots([node], [reason.split()[1]]) for node in now.nodes)
    if has_name(reason, "queue may take no more"):
        typed = [node for model in job.models if f"{GPU}:{model}," in reason for node in now.offering(f"{GPU}:{model}")]
        return sum(any(now.snapshot.broken_for_team(job.needs, node)) for node in typed)
    return None


def _counts_are_possible(now, job, text):
    """A node that several filters refuse is counted once, so each count has only an upper limit."""
    total, _, listed = text.partition(": ")
    counts = [(int(count), reason) for count, reason in (each.split(" ", 1) for each in listed.split(" · "))]
    limits = [_could_refuse(now, job, reason) for _, reason in counts]
    if None in limits:
        return None
    is_within = all(count <= limit for (count, _), limit in zip(counts, limits, strict=True))
    return Plausible(is_within and says(total, len(now.nodes)) and sum(count for count, _ in counts) <= len(now.nodes))


def _refused(now, job, facts):
    fitting, refusing = int(facts["fitting"]) - len(job.placed), _could_refuse(now, job, facts["reason"])
    return {
        "claim": bool(job.pending),
        "fitting": Plausible(0 <= fitting <= min(job.slots(job.allowed), job.missing - 1)),
        "pods": len(job.placed) + len(job.pending) + job.succeeded if job.has_minimum else job.minimum,
        "nodes": _counts_are_possible(now, job, facts["nodes"]),
        "reason": None if refusing is None else refusing > 0,
    }


CHECKS = {"REFUSED_OR_FULL": _refused}
