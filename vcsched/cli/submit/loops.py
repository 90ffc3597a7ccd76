"""Finds the loops by which a Slurm script starts one process on each node: `srun -w "$node" … &`, then `wait`.

Every pod runs the whole script. In such a loop, each pod runs the `srun` call for its own node and skips the other
calls. That is correct only if the calls were meant to run in parallel, but the pod's emulation of `srun` cannot tell
whether it was started in the background. So `submit` marks these calls in the script, and the emulation refuses a call
for a single node that has no mark.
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
    """The position of a background call of `srun` in a script's text.

    - `start`: the offset after the word `srun`.
    - `end`: the offset after the call's `&`.
    - `wait`: the offset of the next `wait`.
    """

    start: int
    end: int
    wait: int


def launches(script: Script, starts: Iterable[int]) -> list[Launch]:
    """Return the `srun` calls that run in parallel with others. `starts` has the offsets of the candidates.

    Such calls start in the background, either in a loop or one after another, and a single `wait` follows them all.
    """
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
    """Return the script with each `srun` call in `found` marked as one of a set of parallel calls.

    The mark is the option `--vcsched-loop`, whose value is the line number of the `wait` that ends the set.

    A command that creates a file is also inserted after each `&`. The file tells `sh/stand_ins_end.sh` that the script
    has reached the call, even if the script exits before the background `srun` has started.
    """
    text, marks = script.text, list[tuple[int, str]]()
    for start, end, wait in found:
        line = text.count("\n", 0, wait) + 1
        marks += [(start, f" --vcsched-loop={line}"), (end, f" : >>{FOLDER}/.slurm/loops/{line};")]
    for at, mark in sorted(marks, reverse=True):
        text = text[:at] + mark + text[at:]
    return script._replace(text=text)


def _background_end(text: str, start: int) -> int:
    """Return the position after the `&` that puts a command or its pipeline in the background.

    Return 0 if the command does not end with `&`.
    """
    depth = 0
    for token in _TOKEN.finditer(text, start):
        depth += (token[0] == "(") - (token[0] == ")")
        if depth < 0 or (depth == 0 and token[0] in ("&", "&&", "||", ";", "#", "\n")):
            return token.end() if token[0] == "&" else 0
    return 0
