"""Whether each fact in an answer of `explain` is true.

    now = Situation(cluster.api, cluster.clock.now, answers := Answers(cluster))
    verdicts = check_answer(now, key, answers.explain(key))

Each kind of message has a check in `CHECKS`, which gets the situation, the job and the message's facts. It returns
for each fact the number or text that it must be, or whether it is right, or a `Plausible`. Its entry "claim" says
whether the statement itself holds. A fact without an entry, or with None, is `UNCHECKED`.
"""

from functools import cache
from string import Formatter
from typing import NamedTuple

from tests.system.week.judge import filter_facts, hold_facts, job_facts, node_facts, queue_facts
from tests.system.week.judge.order import Line
from tests.system.week.judge.phrases import Plausible, name_for, number, says
from tests.system.week.judge.sentences import written

RIGHT, PLAUSIBLE, WRONG, UNCHECKED = "right", "plausible", "wrong", "unchecked"
CHECKS = node_facts.CHECKS | queue_facts.CHECKS | hold_facts.CHECKS | job_facts.CHECKS | filter_facts.CHECKS


class Verdict(NamedTuple):
    """The `result` for one fact of a message, or for one field of the answer."""

    subject: str
    fact: str
    result: str

    def __str__(self):
        return f"{self.subject}.{self.fact}"


def check_answer(now, key, answer):
    """Return the verdicts on an answer of `Answers.explain`: on its fields, its sentence and the facts in that."""
    job, sentence = now.jobs[key], answer["why"]["sentence"] if answer["why"] else ""
    code = answer["causes"][0]["code"] if answer["causes"] else None
    reason = {"sentence": sentence == written(answer), "stage": (answer["why"] or {}).get("stage") == code}
    return [*_verdicts("answer", _fields(now, job, answer) | reason), *check_parts(now, key, answer)]


def check_parts(now, key, answer, form="sentence"):
    """Return the verdicts on the facts that one form of a reason shows: its "sentence", or the "brief" of pods."""
    parts = [part for part in answer["scopes"] + answer["causes"] + answer["notes"] if part[form]]
    return [verdict for part in parts for verdict in _check_part(now, now.jobs[key], part, _shown(part[form]))]


def check_ahead(now, key, ahead):
    """Return the verdicts on an entry of `Answers.ahead`. Counts are exact unless the order of some jobs is open."""
    job, line = now.jobs[key], Line(now, now.holds)
    others = [other for other in line.of(job.queue) if other is not job]
    sure = [other for other in others if other.pending]
    before = [other for other in sure if line.is_ahead(other, job)]
    maybe = [other for other in others if not line.is_ahead(job, other)]
    first = [other for other in maybe if not any(line.is_ahead(each, other) for each in sure)]
    running = [other for other in now.running if other.queue == job.queue and other.has_minimum]
    younger = [other for other in running if other.priority <= job.priority and other.queued > job.submitted]
    passed = [other for other in younger if other.submitted > job.queued]
    last = [other for other in younger if not any(each.submitted > other.queued for each in younger)]
    queues = dict(ahead["queues"])
    results = {
        "waiting": _between(len(before), ahead["waiting"], len(maybe)),
        "first": _names_one(ahead["first"], job, first) if ahead["waiting"] else not ahead["first"],
        "passed": _between(len(passed), ahead["passed"], len(younger)),
        "last": _names_one(ahead["last"], job, last) if ahead["passed"] else not ahead["last"],
        "queues": Plausible(job.queue not in queues and all(0 < queues[each] <= len(line.of(each)) for each in queues)),
    }
    return _verdicts("ahead", results)


def wrong(verdicts):
    """Return the names of the facts that are wrong, such as "RESERVED.time"."""
    return {str(each) for each in verdicts if each.result == WRONG}


def count(findings, topic, verdicts, job, text):
    """Add verdicts to the findings: to "TOPIC facts" by result, and to "TOPIC unchecked" by fact."""
    for verdict in verdicts:
        findings.add(f"{topic} facts", verdict.result)
        if verdict.result == UNCHECKED:
            findings.add(f"{topic} unchecked", str(verdict), 1, job, text)


def _between(least, stated, most):
    return stated == least if least == most else Plausible(least <= stated <= most)


def _names_one(text, job, others):
    return any(says(text, name_for(job, other)) for other in others)


def _fields(now, job, answer):
    gang, placed, usage = answer["gang"], len(job.placed) + job.succeeded, answer["queueUsage"] or {"resources": []}
    return {
        "name": answer["name"] == job.key,
        "queue": answer["queue"] == job.queue,
        "priority": answer["priority"] == job.priority,
        "ageSeconds": now.now - job.queued <= answer["ageSeconds"] <= now.now - job.submitted,
        "gang.needs": gang["needs"] == job.minimum,
        "gang.created": gang["created"] == placed + len(job.pending),
        "gang.placed": gang["placed"] == placed,
        "reservation": _reservation_is_right(now, job, answer["reservation"]),
        "queueUsage": all(_usage_is_right(now, job.queue, row) for row in usage["resources"]),
    }


def _reservation_is_right(now, job, stated):
    hold = hold_facts.own_reservation(now, job)
    if not (stated and hold):
        return not (stated or hold)
    is_timely = abs(stated["inSeconds"] - max(0, hold["until"] - now.now)) <= 1
    return Plausible(is_timely and sorted(stated["nodes"]) == sorted(hold["nodes"]))


def _usage_is_right(now, queue, row):
    """A queue also uses what is held for its pods that have a node, and wait for the rest of their gang."""
    resource, holds = row["resource"], [hold for hold in now.holds if not hold["is_reservation"]]
    holders = [(now.jobs[hold["holder"]], len(hold["nodes"])) for hold in holds if hold["holder"] in now.jobs]
    unbound = sum(job.asks(resource) * pods for job, pods in holders if job.queue == queue)
    held, limit = now.held(queue, resource), now.capability(queue).get(resource)
    is_used = says(row["used"], held) or held < number(row["used"]) <= held + unbound
    return is_used and says(row.get("limit", ""), *[limit] * (limit is not None))


@cache
def _shown(form):
    """Return the names of the facts that a format shows."""
    return tuple(name for _, name, _, _ in Formatter().parse(form) if name)


def _check_part(now, job, part, shown):
    name, facts = part["name"], part["facts"]
    if name not in CHECKS:
        return [Verdict(name or "note", fact, UNCHECKED) for fact in shown or ["claim"]]
    try:
        expected = CHECKS[name](now, job, facts)
    except LookupError, ValueError:  # a fact names something that does not exist, or lacks its number
        return [Verdict(name, "claim", WRONG)]
    results = {fact: _compared(facts[fact], expected.get(fact)) for fact in shown}
    return _verdicts(name, results | {fact: expected[fact] for fact in expected.keys() & {"claim"}})


def _compared(value, expected):
    if expected is None or isinstance(expected, bool | Plausible):
        return expected
    return value == expected if isinstance(expected, str) else says(value, expected)


def _verdicts(subject, results):
    names = {True: RIGHT, Plausible(True): PLAUSIBLE, None: UNCHECKED, False: WRONG, Plausible(False): WRONG}
    return [Verdict(subject, fact, names[result]) for fact, result in results.items()]
