"""`vcsched explain` alone: everything that waits, one line each, the oldest first."""

from typing import Any

from vcsched.client.explain import words
from vcsched.conf.duration import age

_TITLES = ("NAME", "QUEUE", "AGE", "PODS", "STAGE", "WHY")


def lines(answer: dict[str, Any], wide: bool = False) -> list[str]:
    """Return a table of the waiting jobs, and a line on how many more there are.

    `wide` adds the code of each reason.
    """
    footer = ["", *answer["stranded"]] if answer.get("stranded") else []
    footer += ["", *words.outside(answer, wide)] if answer.get("outside") else []
    footer += ["", f"Warning: {answer['evictionsPaused']}"] if answer.get("evictionsPaused") else []
    if not answer["count"]:
        return ["Nothing waits.", *footer]
    cells = [_TITLES, *map(_cells, answer["first"])]
    if not wide:
        cells = [(*each[:-2], each[-1]) for each in cells]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)][:-1]
    shown = ["  ".join([*map(str.ljust, each, widths, strict=False), each[-1]]) for each in cells]
    more = answer["count"] - len(answer["first"])
    return shown + ([f"and {more:,} more, younger or in namespaces that you may not see"] if more else []) + footer


def _cells(each: dict[str, Any]) -> tuple[str, ...]:
    amount = f"{each['placed']}/{max(each['needs'], each.get('created', 0))}" if "needs" in each else "?"
    return (
        each.get("name") or each["podGroup"],
        each.get("queue", "?"),
        age(each.get("ageSeconds")),
        amount,
        (each["why"] or {}).get("stage", "-"),
        words.sentence(each["why"]),
    )
