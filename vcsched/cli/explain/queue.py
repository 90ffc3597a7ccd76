"""`vcsched explain queue`: what the queue holds and may hold, and what waits in it."""

from typing import Any

from vcsched.cli.explain import waiting
from vcsched.cli.text.queue_settings import value_in
from vcsched.client.explain import words
from vcsched.conf.duration import short_duration


def lines(answer: dict[str, Any], wide: bool = False) -> list[str]:
    """Return the answer about a queue as lines of text."""
    name, count = answer["queue"], answer["waiting"]["count"]
    if not answer["exists"]:
        shown = [f"queue {name} does not exist; create it, or submit its jobs to another queue"]
    else:
        shown = words.queue(name, answer["queueUsage"])
        shown[0] += "" if answer["isOpen"] else f"  {answer['state'] or 'without a state'}: takes no new jobs"
    shown[1:1] = [words.row("", f"{each['name']} {value_in(name, each)}") for each in answer.get("settings", ())]
    if (limit_s := answer.get("protectionLimitSeconds")) is not None:
        shown.insert(1, words.row("", f"protection limit {short_duration(limit_s)}"))
    shown += words.outside_rows(answer, wide) + words.warnings(answer)
    shown.append(words.row("jobs", f"{answer['jobs']:,}, {count:,} of them waiting"))
    return shown + (["", *waiting.lines(answer["waiting"], wide)] if count else [])
