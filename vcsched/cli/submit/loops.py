"""Finds the loops of a script for Slurm that start one launcher on each node: `srun -w "$node" … &`, then `wait`.

A pod runs the step for its own node and skips the others. That is right only for steps that run side by side, and a
program cannot tell whether its shell waits for it. So `submit` marks these calls, and `srun` refuses unmarked ones.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from vcsched.cli.submit.files import FOLDER
from vcsched.cli.submit.script import Script

_TOKEN = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*"|`[^`]*`|(?<=\s)#|&&|\|\||[<>|]&|&>|[&;()\n]""", re.DOTALL)
_WAIT = re.compile(r"(?:^|[;&|({]|\b(?:do|then|else|if|time)\s)[\s!]*(wait)\b(\s+(?:-n|\"?\$!))?", re.MULTILINE)


class Launch(NamedTuple):
    """Has the positions in the script's text after `srun`, after its `&`, and of the `wait` that follows."""

    start: int
    end: int
    wait: int


def launches(script: Script, starts: Iterable[int]) -> list[Launch]:
    """Return those calls of `srun` that start in the background, in a loop or a row, before one `wait` for all."""
    code, by_wait = script.aligned_code, defaultdict[int, list[Launch]](list)
    for start in starts:
        if (end := _background_end(script.text, start)) and (wait := _WAIT.search(code, end - 1)) and not wait[2]:
            by_wait[wait.start(1)].append(Launch(start, end, wait.start(1)))
    return [
        each
        for wait, group in by_wait.items()
        for each in group
        if len(group) > 1 or re.search(r"\bdone\b", code[each.end : wait])
    ]


def with_marks(script: Script, found: list[Launch]) -> Script:
    """Return the script with the line of its `wait` in each launch. The shell itself records that it has passed the
    `&`, since it may end before `srun` has started. `sh/stand_ins_end.sh` reads that."""
    text, marks = script.text, list[tuple[int, str]]()
    for start, end, wait in found:
        line = text.count("\n", 0, wait) + 1
        marks += [(start, f" --vcsched-loop={line}"), (end, f" : >>{FOLDER}/.slurm/loops/{line};")]
    for at, mark in sorted(marks, reverse=True):
        text = text[:at] + mark + text[at:]
    return script._replace(text=text)


def _background_end(text: str, start: int) -> int:
    """Return the position after the `&` that ends a command or its pipeline, or 0 if something else ends it."""
    depth = 0
    for token in _TOKEN.finditer(text, start):
        depth += (token[0] == "(") - (token[0] == ")")
        if depth < 0 or (depth == 0 and token[0] in ("&", "&&", "||", ";", "#", "\n")):
            return token.end() if token[0] == "&" else 0
    return 0
