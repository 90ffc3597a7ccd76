"""Whether the text of a reason says what its facts say, and whether its first cause is why the job waits."""

import re

CAUSE, FACT, MISLEADS = "wrong cause", "wrong fact", "misleads"
DISAGREES = "the text disagrees with its facts"
NO_ANSWER = {"why": None, "scopes": [], "causes": [], "notes": [], "podNote": None}

_OWN = {"RESERVED", "RESERVED_OVERDUE", "NOMINATED"}
_SHORTAGES = {"NONE_FREE", "TOO_FEW_FREE", "SCATTERED", "PARTLY_SCATTERED", "NOT_TOGETHER"}
_DOMAINS = {"NO_DOMAIN", "DOMAINS_REFUSE", "OWN_DOMAIN_FULL", "OWN_DOMAIN_REFUSES", "OWN_DOMAIN_TOO_SMALL"}
_NAMES = {
    "selector": {"NO_MATCH"},
    "taint": {"TAINTED"},
    "capability": {"OVER_CAPABILITY", "RAISE_CAPABILITY"},
    "protection": {"OVER_PROTECTED_SHARE", "OVER_PROTECTED_TYPES"},
    "too few nodes in service": {"OUT_OF_SERVICE", "TOO_FEW_NODES", "CLUSTER_TOO_SMALL", "OWN_DOMAIN_TOO_SMALL"},
    "rack": _DOMAINS | _OWN,
    "resources": _SHORTAGES | _DOMAINS | _OWN,
    "fits": {"NODE_HELD", "DOMAIN_HELD", "QUEUE_HELD", "CLUSTER_HELD", "NOMINATED"},
}
"""A cause of `View.causes` -> the messages that name it."""


def written(answer, form="sentence"):
    """Return the text that the facts of an answer give: its "sentence", or the "brief" one for pods."""

    def texts(role):
        return [text for part in answer[role] if (text := _text_of(part, form))]

    if not answer["causes"]:
        return ""
    return "; ".join([": ".join([*texts("scopes"), "; also, ".join(texts("causes"))]), *texts("notes")])


def with_pod_note(answer, text):
    """Return an answer with the note that only pods get, if a pod's text ends with that. Its facts are read from it."""
    if not (note := answer["podNote"]):
        return answer
    pattern = re.sub(r"\\{(\w+)\\}", r"(?P<\1>\\S+)", re.escape(note["brief"]))
    found = re.search(f"; {pattern}$", text)
    return answer | {"notes": [*answer["notes"], note | {"facts": found.groupdict()}]} if found else answer


def faults_of(view, job, text, answer=NO_ANSWER, form="sentence"):
    """Return the faults of a text, as pairs of `CAUSE`, `FACT` or `MISLEADS` and a description.

    `answer` has the facts that the text must be made of. `facts.py` checks those.
    """
    causes, faults = view.causes(job), set() if text == written(answer, form) else {(FACT, DISAGREES)}
    first = next((part for part in answer["causes"][:1] if _text_of(part, form) in text), None)
    if first is None:
        faults.add((CAUSE, f"{causes[0]}, told of {'something else than its facts' if text else 'nothing'}"))
    elif not any(first["name"] in _NAMES[cause] for cause in causes):
        faults.add((CAUSE, f"{causes[0]}, told of {first['name']}"))
    elif causes == ["resources"] and job.gpus and first["facts"].get("resource") in ("cpu", "memory"):
        ample = {node: free._replace(cpu=10**4, memory_gi=10**6) for node, free in view.free.items()}
        if not view.fit(job, ample):
            faults.add((MISLEADS, "blames CPUs or memory, and no amount would help"))
    return faults


def _text_of(part, form):
    return part[form].format_map(part["facts"])
