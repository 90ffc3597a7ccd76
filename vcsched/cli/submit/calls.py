"""Finds where a shell script calls Slurm's programs, such as `srun`, and says which calls cannot work in a pod.

The script is read, not run, so the values of variables and the contents of other scripts are unknown.
"""

import re
import shlex
from collections.abc import Iterator
from itertools import accumulate
from typing import NamedTuple

from vcsched.cli.submit import loops, steps
from vcsched.cli.submit.mpi import mpi_advice
from vcsched.cli.submit.script import Script

_ABSENT = {
    **dict.fromkeys(("module", "ml"), "choose an --image that has the software"),
    "sbatch": "submit the next job beforehand, with --after",
    **dict.fromkeys(("squeue", "sacct", "sinfo", "scancel"), "remove it"),
}
_COMMAND_START = r"(?:^|[;&|()`=\"'{!]|\b(?:time|exec|eval|if|while|until|then|else|do)\s|=\S*\s)\s*"
_PROGRAMS = "|".join(("srun", "scontrol", "mpirun", "mpiexec", "deepspeed", *_ABSENT))
_CALL = re.compile(rf"{_COMMAND_START}([\w/.${{}}-]*/)?({_PROGRAMS})(?=\s+[^=\s])")
_OPTION = r"\s+-(?:[\w-]+\s+[^-./\s]\S*|\S+)"  # of a launcher, before the program and its own options
_RANKS = re.compile(rf"(?:{_OPTION})*?\s+(?:--?np|-n|--ntasks)[= ]*([0-9]+|\"?\$\S+)")
_HERE_DOCUMENT = re.compile(r"(?<!<)<<-?\s*[\"'\\]?([A-Za-z_]\w*)")
_MESSAGE = re.compile(r"\b(?:echo|printf)\s(?:(?!\$\()[^;&|`\n])*")
_RANK_TEST = re.compile(r"\b(?:if|elif|case)\s.*\b(?:NODE_RANK|SLURM_NODEID|SLURM_PROCID|JOB_COMPLETION_INDEX)\b")
_BRANCH = re.compile(r"(?:^|[;&|({]|\b(?:then|do|else)\s)\s*(if|case|fi|esac)\b")


class Call(NamedTuple):
    """One call of a program in a shell script.

    - `is_code`: false inside quotes and here-documents, where the call may be mere text.
    - `in_branch`: the call is inside an `if` or `case`, and so may never run.
    - `start`: the offset of the call's arguments in the script's text.
    """

    line: int
    folder: str
    program: str
    arguments: str
    is_code: bool
    in_branch: bool
    start: int


def calls_in(script: Script) -> list[Call]:
    """Return a script's calls of Slurm's programs and of MPI and DeepSpeed launchers, in order."""
    found, number, document_end, quote, depth = [], 1, "", "", 0
    line_starts = [0, *accumulate(len(each) + 1 for each in script.text.split("\n"))]
    for command in () if script.is_python else re.split(r"(?<!\\)\n", script.code):
        line = command[:4000].replace("\\\n", "  ")
        for call in _CALL.finditer(line):
            is_code = not (document_end or _open_quote(line[: call.start(2)], quote))
            in_branch = depth + _opened_branches(line[: call.start(2)]) > 0
            start = line_starts[number - 1] + call.end()
            found.append(Call(number, call[1] or "", call[2], line[call.end() :], is_code, in_branch, start))
        if document_end:
            document_end = document_end * (line.strip() != document_end)
        else:
            depth += 0 if quote else _opened_branches(line)
            quote = _open_quote(line, quote)
            document_end = "".join(_HERE_DOCUMENT.findall(line)[:1])
        number += command.count("\n") + 1
    return found


def names(script: Script, program: str) -> bool:
    """Return whether a script mentions a program and so may call it, even through a wrapper or as in `LAUNCHER=srun`.

    Mentions in comments and printed messages do not count.
    """
    if script.is_python:
        return bool(re.search(rf"[\"']{program}[\"' ]", script.code))
    return bool(re.search(rf"(?<![\w.]){program}(?![\w.-])", _MESSAGE.sub("", script.code)))


def launches(script: Script, pods: int) -> list[loops.Launch]:
    """Return the `srun` calls by which a script starts one process on each node, as in `srun -w "$node" … &`.

    If the script tests the pod's rank anywhere, calls inside an `if` or `case` are left out. Such a test could keep a
    pod from reaching the call for its own node.
    """
    if pods == 1 or not script.is_shell:
        return []
    tests_rank = _RANK_TEST.search(script.code)
    found = [each for each in calls_in(script) if each.is_code and not (each.in_branch and tests_rank)]
    starts = [each.start for each in found if each.program == "srun" and steps.names_a_node(_words(each.arguments))]
    return loops.launches(script, starts)


def unsupported(script: Script, pods: int, tasks: int) -> Iterator[tuple[str, bool]]:
    """Yield a message and a flag for each call of `srun` or `scontrol` in a script that would fail the job.

    The message has the file and line. The flag is true if the call may never be reached: inside an `if` or `case`, or
    as `scontrol requeue` in a script with a `trap`.
    """
    lines, may_overlap = script.code.split("\n"), "--overlap" in script.code
    launched = {each.start for each in launches(script, pods)}
    for call in calls_in(script):
        if not call.is_code or call.program not in ("srun", "scontrol"):
            continue
        words, is_launch = _words(call.arguments), call.start in launched
        if call.program == "scontrol":
            flaw = steps.flaw_of_scontrol(words)
        else:
            flaw = steps.flaw_of_srun(words, pods, tasks, is_launch=is_launch)
        if call.program == "srun" and not (may_overlap or is_launch) and _runs_beside_another(call, lines):
            flaw = flaw or "steps at the same time are not supported; give --array, or add --overlap to share the pod"
        if call.folder:
            flaw = f"a pod has no {call.folder}{call.program}; write `{call.program}`"
        if flaw:
            is_for_trap = words[:1] == ["requeue"] and names(script, "trap")
            yield f"{script.path}:{call.line}: {flaw}", call.in_branch or is_for_trap


def warnings(script: Script, pods: int, tasks: int) -> Iterator[str]:
    """Yield a warning for each program that the script calls and that is missing or behaves differently in a pod.

    The warning points to the program's first call.
    """
    first_lines = dict[str, int]()
    for call in calls_in(script):
        first_lines.setdefault(_warning(call, pods, tasks), call.line)
    yield from (f"{script.path}:{number}: {warning}" for warning, number in first_lines.items() if warning)


def _warning(call: Call, pods: int, tasks: int) -> str:
    if call.program in _ABSENT:
        return f"a pod has no `{call.program}`; {_ABSENT[call.program]}"
    if call.program == "deepspeed" and pods > 1 and re.search(r"\s(--hostfile|-H)\b", call.arguments):
        return "each pod reads the hostfile of `deepspeed`; if the script writes it, keep it off a shared volume"
    if call.program not in ("mpirun", "mpiexec"):
        return ""
    stated = _RANKS.match(call.arguments)
    advice = mpi_advice(stated[1] if stated and stated[1].isdigit() else tasks, pods)
    if pods > 1:
        return f"`{call.program}` cannot reach the other pods, so it fails the job or runs in each; {advice}"
    return "" if stated or tasks == 1 else f"`{call.program}` may not know the number of tasks; {advice}"


def _runs_beside_another(call: Call, lines: list[str]) -> bool:
    """Return whether an `srun` call may run at the same time as another one in the script.

    That is so if it starts in the background, and the loop repeats or another `srun` follows before any `wait`.
    """
    if not re.match(r"[^;|\"']*(?:\"[^\"]*\"[^;|\"']*)*\s&(\s|$)", call.arguments):
        return False
    rest = "\n".join(lines[call.line - 1 :]).partition(" &")[2]
    following = re.search(r"\b(wait|do|done|srun|else|elif|fi)\b|;;|\s}", _MESSAGE.sub("", rest))
    return bool(following and following[0] in ("done", "srun"))


def _opened_branches(text: str) -> int:
    return sum(1 if word in ("if", "case") else -1 for word in _BRANCH.findall(text))


def _open_quote(text: str, quote: str) -> str:
    """Return the quote character that is still open after `text`, or "".

    `quote` is the one that was open before it. The inside of a command substitution counts as unquoted.
    """
    for mark in re.findall(r"\\.|\$\([^()]*$|[\"']", text):
        if mark.startswith("$("):
            quote = quote if quote == "'" else _open_quote(mark[2:], "")
        elif mark in ("'", '"'):
            quote = "" if mark == quote else quote or mark
    return quote


def _words(arguments: str) -> list[str]:
    """Split the text after a program's name into its arguments, up to the end of that shell command.

    A substitution such as `$(hostname)` becomes the placeholder `$X`, since its value is unknown.
    """
    text = re.sub(r"\$\(\(.*?\)\)|\$\([^()]*\)|\$\{[^}]*\}|`[^`]*`", "$X", arguments)
    lexer, words = shlex.shlex(text, posix=True, punctuation_chars=";&|<>)`"), []
    lexer.whitespace_split, lexer.commenters = True, ""
    try:
        for word in lexer:
            if word and not word.strip(lexer.punctuation_chars):
                break
            words.append(word)
    except ValueError:  # a quote goes on in the next line
        words.append("$X")
    return words
