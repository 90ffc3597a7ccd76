"""The rules by which a reason is read: whether it names the cause, has the right numbers, and does not mislead."""

import re

from tests.week.clock import MINUTE, stamp
from tests.week.objects import GPU

CAUSE, NUMBER, MISLEADS = "wrong cause", "wrong number", "misleads"

_HOLD = r"(?<!nodes are )kept for|reserved|keeps room|held for"
_NAMES = {
    "selector": r"selector|affinity|no node matches",
    "taint": r"taint",
    "capability": r"capability|keeps room",
    "too few nodes in service": r"unschedulable|cordon|unreachable|not ready|add nodes|never|even",
    "rack": r"rack|kept for it|promised|keeps room",
    "resources": r"free|Insufficient|room for \d|promised|rack|keeps room",
    "fits": rf"{_HOLD}|is promised",
}
"""A cause of `View.causes` -> the sentences that name it."""
_TOLD = {"its reservation": "kept for it", "capability": "capability", "a hold": _HOLD, "resources": ".", "nothing": ""}
"""Labels for a sentence that names the wrong cause; the first match counts."""

_USED = re.compile(r"([\d.]+) of (\d+) used or promised")
_FREE_AT = re.compile(r"expected to be free at (\d\d:\d\d) UTC(?: on ([\d-]+))?")
_FREE_GPUS = re.compile(r"no GPU is free|(\d+) of \d+ GPUs free")
_CAPABILITY = re.compile(rf"may use {GPU} (\d+)(?: \((\d+) taken\))?;")


def faults_of(view, job, sentence):
    """Return the faults of a reason, as pairs of `CAUSE`, `NUMBER` or `MISLEADS` and a description."""
    causes = view.causes(job)
    return {*_faults_of_cause(view, job, sentence, causes), *_faults_of_numbers(view, job, sentence, causes)}


def has_checked_numbers(sentence):
    """Return whether a rule reads a number in the sentence. A reworded message would otherwise pass unread."""
    return any(pattern.search(sentence) for pattern in (_USED, _FREE_AT, _FREE_GPUS, _CAPABILITY))


def _faults_of_cause(view, job, sentence, causes):
    if not any(re.search(_NAMES[cause], sentence) for cause in causes):
        told = next(label for label, pattern in _TOLD.items() if re.search(pattern, sentence))
        yield CAUSE, "told that it has completed" if "completed" in sentence else f"{causes[0]}, told of {told}"
    elif causes == ["resources"] and not re.search("kept for it|is promised", sentence):
        if (held := re.match(r"idle resources of node (\S+) are held", sentence)) and not view.allows(job, held[1]):
            yield MISLEADS, "a hold on a node that it cannot use"
        if job.gpus and re.search(r"nodes: \d+ Insufficient (cpu|memory)", sentence):
            ample = {node: free._replace(cpu=10**4, memory_gi=10**6) for node, free in view.free.items()}
            if not view.fit(job, ample):
                yield MISLEADS, "blames CPUs or memory, and no amount would help"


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
    if said := _CAPABILITY.search(sentence):
        capability, taken = int(said[1]), int(said[2] or 0)
        if capability != view.capability(job.team) or taken != view.held[job.team]:
            yield NUMBER, "capability or GPUs taken"
