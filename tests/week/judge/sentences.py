"""The rules by which a reason is read: whether it names the cause, has the right numbers, and does not mislead."""

import re

from tests.week.clock import MINUTE, stamp
from tests.week.objects import GPU

CAUSE, NUMBER, MISLEADS = "wrong cause", "wrong number", "misleads"

_HOLD = r"kept for|held for"
_OWN = r"reserved for it|pods are nominated"
_NAMES = {
    "selector": r"selector|affinity|no node matches",
    "taint": r"taint",
    "capability": r"capability",
    "protection": r"remove the protection",
    "too few nodes in service": r"unschedulable|cordon|unreachable|not ready|add nodes|never|even",
    "rack": rf"rack|{_OWN}",
    "resources": rf"free|Insufficient|rack|{_OWN}",
    "fits": rf"{_HOLD}|pods are nominated",
}
"""A cause of `View.causes` -> the sentences that name it."""
_TOLD = {
    "its reservation": "reserved for it",
    "capability": "capability",
    "a hold": _HOLD,
    "resources": ".",
    "nothing": "",
}
"""Labels for a sentence that names the wrong cause; the first match counts."""

_USED = re.compile(r"([\d.]+) of (\d+) used or promised")
_FREE_AT = re.compile(r"(?:expected to (?:be free|start) at|until about) (\d\d:\d\d) UTC(?: on ([\d-]+))?")
_FREE_GPUS = re.compile(r"no GPU is free|(\d+) of \d+ GPUs free")
_CAPABILITY = re.compile(rf"may use {GPU} (\d+)(?: \((\d+) taken\))?;")
_LIMIT = re.compile(rf"has a capability of {GPU} (\d+)")
_MOST = re.compile(r"GPUs free[^;]*, but at most (\d+) on one node")
_BLAMES_OTHERS = re.compile(r"nodes?: \d+ Insufficient (cpu|memory)|lack free (CPUs|memory)|(CPUs?|memory)( is)? free")


def faults_of(view, job, sentence):
    """Return the faults of a reason, as pairs of `CAUSE`, `NUMBER` or `MISLEADS` and a description."""
    causes = view.causes(job)
    return {*_faults_of_cause(view, job, sentence, causes), *_faults_of_numbers(view, job, sentence, causes)}


def has_checked_numbers(sentence):
    """Return whether a rule reads a number in the sentence. A reworded message would otherwise pass unread."""
    return any(pattern.search(sentence) for pattern in (_USED, _FREE_AT, _FREE_GPUS, _CAPABILITY, _LIMIT))


def _faults_of_cause(view, job, sentence, causes):
    first = sentence.partition("; also, ")[0]
    if not any(re.search(_NAMES[cause], first) for cause in causes):
        told = next(label for label, pattern in _TOLD.items() if re.search(pattern, sentence))
        yield CAUSE, "told that it has completed" if "completed" in sentence else f"{causes[0]}, told of {told}"
    elif causes == ["resources"] and job.gpus and _BLAMES_OTHERS.search(sentence):
        ample = {node: free._replace(cpu=10**4, memory_gi=10**6) for node, free in view.free.items()}
        if not view.fit(job, ample):
            yield MISLEADS, "blames CPUs or memory, and no amount would help"
    if (held := re.search(r"idle resources of node (\S+) are held", sentence)) and not view.allows(job, held[1]):
        yield MISLEADS, "a hold on a node that it cannot use"


def _faults_of_numbers(view, job, sentence, causes):
    if (said := _USED.search(sentence)) and float(said[1]) > int(said[2]):
        yield MISLEADS, "more is used or promised than exists"
    if said := _FREE_AT.search(sentence):
        day = said[2] or stamp(view.now)[:10]
        if f"{day}T{said[1]}" < stamp(view.now - 15 * MINUTE):
            yield NUMBER, "the expected time has passed"
    if said := _FREE_GPUS.search(sentence):
        count, usable = int(said[1] or 0), view.usable_gpus(job)
        if count not in (sum(max(0, free.gpus) for free in view.free.values()), usable):
            yield NUMBER, "free GPUs"
        elif count != usable and causes[0] == "resources":
            yield MISLEADS, "counts free GPUs that it cannot use"
    most = max((free.gpus for node, free in view.free.items() if view.allows(job, node)), default=0)
    if (said := _MOST.search(sentence)) and int(said[1]) != most:
        yield NUMBER, "free GPUs of one node"
    if (said := _LIMIT.search(sentence)) and int(said[1]) != view.capability(job.team):
        yield NUMBER, "capability or GPUs taken"
    if said := _CAPABILITY.search(sentence):
        capability, taken = int(said[1]), int(said[2] or 0)
        if capability != view.capability(job.team) or taken != view.held[job.team]:
            yield NUMBER, "capability or GPUs taken"
