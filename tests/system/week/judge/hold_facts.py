"""Checks of the facts about reservations, other holds, nominations and broken gangs.

No API object shows a hold, so the scheduler's list of holds must agree with the reason, and with the API objects.
`facts.py` says what a check gets and returns.
"""

import math

from tests.system.week.clock import DAY, MINUTE
from tests.system.week.judge.manifests import is_terminating, node_of
from tests.system.week.judge.phrases import Plausible, has_name, is_minute_of, minute_in, name_for, number, says
from tests.system.week.judge.situation import MIN_RUNTIME, duration_s, started, unix_time
from tests.system.week.objects import ESTIMATE, GPU

_STARVING_S = DAY
_BROKEN_GANG_S = 15 * MINUTE


def _is_possible(now, hold):
    """Return whether a hold is for a job that exists and lacks pods. A reservation must also suit that job."""
    job, nodes = now.jobs.get(hold["holder"]), hold["nodes"]
    if job is None or (len(job.placed) >= job.minimum and not job.pending):
        return False
    if not (hold["is_reservation"] and nodes and job.pending):
        return True
    is_usable = set(nodes) <= set(job.tolerated) and len(nodes) <= job.missing
    return is_usable and job.slots(nodes, when_empty=True) >= job.missing


def _known_ends(now):
    """Yield the times at which pods end by their estimates, or by their deletion."""
    for job in now.jobs.values():
        yield from (unix_time(pod["metadata"]["deletionTimestamp"]) for pod in job.leaving)
        if job.placed and (estimate := job.needs.annotations.get(ESTIMATE)):
            yield from (started(pod) + duration_s(estimate) for pod in job.placed)


def _time_is_right(now, hold, text):
    """A reservation that is not called a guess is over when some pod ends."""
    minute = minute_in(text, now.now)
    is_stated = is_minute_of(minute, hold["until"]) and hold["until"] >= now.now
    if has_name(text, "guess") or not hold["is_reservation"]:
        return Plausible(is_stated)
    return is_stated and any(abs(hold["until"] - end) <= MINUTE for end in _known_ends(now))


def own_reservation(now, job):
    """Return the reservation of a job, or None if it has none that is possible."""
    own = (hold for hold in now.holds if hold["holder"] == job.key and hold["is_reservation"])
    return next((hold for hold in own if _is_possible(now, hold)), None)


def _reserved(now, job, facts):
    if not (hold := own_reservation(now, job)):
        return {"claim": False}
    return {"nodes": says(facts["nodes"], len(hold["nodes"])), "time": _time_is_right(now, hold, facts["time"])}


def _reserved_overdue(now, job, facts):
    return {"claim": bool(own_reservation(now, job))}


def _purpose_is_right(now, hold, text):
    holder = now.jobs[hold["holder"]]
    conditions = {
        "reservation": hold["is_reservation"],
        "turn": now.now - holder.submitted >= _STARVING_S,
        "terminate": any(is_terminating(pod) and node_of(pod) in hold["nodes"] for pod in now.snapshot.pods),
        "replacement": not hold["is_reservation"] and len(holder.placed) < holder.minimum,
        "admitted": holder.is_admitted,
        "lacks pods": holder.lacks_pods,
    }
    return _all_named(text, conditions)


def _all_named(text, conditions):
    """Return whether all those conditions are true whose words a text has, or None if it has none."""
    named = [is_true for word, is_true in conditions.items() if has_name(text, word)]
    return all(named) if named else None


def _held(now, job, facts, holds):
    """Compare the facts with that one of these holds for other jobs which agrees best."""

    def compared(hold):
        is_known = now.now < hold["until"] < math.inf
        until = _time_is_right(now, hold, facts["until"]) if facts["until"] else not is_known
        size = {"size": _size_is_right(now.jobs[hold["holder"]], facts["size"])} if "size" in facts else {}
        return {"holder": True, "purpose": _purpose_is_right(now, hold, facts["purpose"]), "until": until} | size

    def is_named(holder):
        return says(facts["holder"], holder.key if holder.namespace == job.namespace else name_for(job, holder))

    if facts["holder"] == "other jobs":
        others = [other for other in now.jobs.values() if other is not job and not other.has_minimum]
        is_right = has_name(facts["purpose"], "admitted") and any(other.is_admitted for other in others)
        return {"holder": Plausible(is_right), "purpose": Plausible(is_right), "until": "", "size": ""}
    possible = [hold for hold in holds if hold["holder"] != job.key and _is_possible(now, hold)]
    results = [compared(hold) for hold in possible if is_named(now.jobs[hold["holder"]])]
    return min(results, key=_count_of_wrong, default={"holder": False})


def _size_is_right(holder, text):
    if not (text and holder.needs.gpus):
        return Plausible(True)
    return says(text, GPU, holder.minimum * holder.needs.gpus)


def _count_of_wrong(results):
    return sum(each in (False, Plausible(False)) for each in results.values())


def _node_held(now, job, facts):
    node = facts["node"]
    holds = [hold for hold in now.holds if node in hold["nodes"]]
    is_usable = node in job.allowed and job.slots([node]) > 0
    return _held(now, job, facts, holds) | {"node": bool(holds) and is_usable}


def _queue_held(now, job, facts):
    path = set(now.snapshot.path(job.queue))
    holders = {key for key, other in now.jobs.items() if path & set(now.snapshot.path(other.queue))}
    holds = [hold for hold in now.holds if hold["holder"] in holders]
    return _held(now, job, facts, holds) | {"queue": facts["queue"].split()[0] in path}


def _cluster_held(now, job, facts):
    return _held(now, job, facts, now.holds)


def _nominated(now, job, facts):
    """A pod that has evicted nobody has no `nominatedNodeName`, so only its hold shows its node."""
    nodes = [node for pod in job.pending if (node := pod["status"].get("nominatedNodeName"))]
    own = [hold for hold in now.holds if hold["holder"] == job.key and not hold["is_reservation"]]
    nodes = max([nodes, *(hold["nodes"] for hold in own)], key=len)
    leaving = sum(is_terminating(pod) and node_of(pod) in nodes for pod in now.snapshot.pods)
    return {
        "claim": len(nodes) >= job.missing,
        "nominated": len(nodes),
        "pods": max(len(nodes), job.minimum),
        "leaving": says(facts["leaving"], *[leaving] * (leaving > 0)),
    }


def _may_be_released(now, job, facts):
    when = facts["when"]
    is_soon = not when or now.now - MINUTE < minute_in(when, now.now) <= now.now + _BROKEN_GANG_S
    return {"claim": 0 < len(job.placed) < job.minimum, "when": Plausible(is_soon)}


def _not_released(now, job, facts):
    conditions = {
        "preemptable": job.is_protected,
        "minimum run time": MIN_RUNTIME in job.needs.annotations,
        "nothing has replaced": job.lacks_pods,
    }
    return {"claim": 0 < len(job.placed) < job.minimum, "cause": _all_named(facts["cause"], conditions)}


def _paused(now, job, facts):
    """Only the pause of a gang that has released its nodes for another job is known."""
    if not has_name(facts["cause"], "turn first"):
        return {}
    wait_s = number(facts["wait"]) * (MINUTE if has_name(facts["wait"], "minutes") else 1)
    return {"claim": not job.has_minimum, "cause": job.minimum > 1, "wait": Plausible(wait_s <= MINUTE)}


CHECKS = {
    "RESERVED": _reserved,
    "RESERVED_OVERDUE": _reserved_overdue,
    "NODE_HELD": _node_held,
    "DOMAIN_HELD": _node_held,
    "QUEUE_HELD": _queue_held,
    "CLUSTER_HELD": _cluster_held,
    "NOMINATED": _nominated,
    "MAY_BE_RELEASED": _may_be_released,
    "PAUSED": _paused,
    "NOT_RELEASED": _not_released,
}
