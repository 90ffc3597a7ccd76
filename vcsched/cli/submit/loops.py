"""Finds the loops of a Slurm script that start one launcher on each node: `srun -w "$node" … &`, then `wait`.

Each pod runs the step for its own node and skips the others. This is correct only for steps that run in parallel, and
at run time `srun` cannot tell whether its shell waits for it. So `submit` marks these calls in the script, and the
`srun` stand-in refuses unmarked ones.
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
    """A background call of `srun` in a script, as three offsets in the script's text: after `srun`, after its `&`, and
    at the following `wait`.
    """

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
    """Return the script with each launch marked with the line number of its `wait`.

    A command is also inserted after each `&`, with which the shell records that it got there, because the shell may
    exit before `srun` has started. `sh/stand_ins_end.sh` reads that record.
    """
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
