"""Formats `vcsched explain podgroup`: the gang, why it waits, why nodes reject it, and its queue."""

from typing import Any

from vcsched.client.explain import words
from vcsched.conf.duration import age

SHOWN = 3  # nodes of a reservation that are named


def lines(answer: dict[str, Any], wide: bool = False) -> list[str]:
    """Return the answer about a PodGroup as lines of text.

    With `wide`, name all reserved nodes and the nodes of each suggested change.
    """
    _, _, name = answer["name"].partition("/")
    head = f"{name}  queue {answer['queue']}  priority {answer['priority']}"
    head += f"  {answer.get('state') or answer['phase']}" + (f"  phase {answer['phase']}" if wide else "")
    if answer["ageSeconds"] is not None:
        head += f"  age {age(answer['ageSeconds'])}"
    shown = [
        head,
        words.gang(answer["gang"]),
        *([words.row("array", answer["progress"])] if answer.get("progress") else []),
        *([words.row("domain", answer["domain"])] if answer.get("domain") else []),
        *([words.row("time", answer["timeLimit"])] if answer.get("timeLimit") else []),
        *(words.trouble(answer) or words.not_started(answer) or words.reason(answer["why"], answer["nodes"])),
        *words.outside_rows(answer, wide),
        *words.warnings(answer),
        *words.ahead(answer.get("ahead")),
    ]
    kept = answer["reservation"]
    if kept is not None:
        names, when = kept["nodes"], age(kept["inSeconds"])
        when += " (a guess, because run times are unknown)" if kept.get("isGuessed") else ""
        listed = words.listed(names, len(names) if wide else SHOWN)
        what = words.number(len(names), "node") if names else "a part of the queue's capability"
        shown.append(
            words.row("kept", f"{what} for this job, expected to be free in {when}" + (f": {listed}" if names else ""))
        )
    return [*shown, *words.queue(answer["queue"], answer["queueUsage"]), *words.helps(answer.get("helps"), wide)]
