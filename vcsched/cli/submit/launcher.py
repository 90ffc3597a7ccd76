"""Builds the program in POSIX shell that prepares a container and then starts the user's command.

The program consists of the files in `sh` that the job needs, each after the variables that it reads. A job that needs
no preparation gets none, so its image needs no shell.
"""

from __future__ import annotations

import base64
import posixpath
import re
import shlex
from collections.abc import Iterator
from importlib import resources

from vcsched.cli.logs.progress import LOG_FILE, Progress
from vcsched.cli.submit.files import FOLDER
from vcsched.cli.submit.script import Script
from vcsched.kube.workloads import arrays
from vcsched.kube.workloads.outline import Obj, items

TASK_ID = "SLURM_ARRAY_TASK_ID"
RANK = "{rank}"
"""Stands for the rank or task number in the path of a log file. `{rank:03}` pads it with zeros to three digits."""
RANKS = re.compile(r"\{rank(?::(0[0-9]+))?\}")
HOME, USER = f"{FOLDER}-home", "vcsched"
"""The home and name of a user whose id `submit` sets, since the image may not know that id."""
_ARRAY_ID = "SLURM_ARRAY_JOB_ID"
_LONGEST_VARIABLE = 100_000  # Linux limits a variable to 128 KiB
_SHELL = re.compile(r"(.*/)?(ba|da|a|z|k)?sh|.*\.(ba)?sh")
_WORK = f"{FOLDER}/.work"


def part(name: str, **inputs: str) -> str:
    """Return a file of `sh` without its comments, since every pod stores it, after assignments of its inputs."""
    source = resources.files("vcsched.cli.submit").joinpath("sh", f"{name}.sh").read_text(encoding="utf-8")
    code = [line for line in map(str.strip, source.splitlines()) if line and not line.startswith("#")]
    return "\n".join([*(f"_{each}={shlex.quote(value)}" for each, value in inputs.items()), *code])


def command(wanted: Obj) -> list[str]:
    """Return the container's command. A script is one of its words, where the controller `retry` looks for torchrun."""
    script, preparation = wanted["script"], list(_preparation(wanted))
    if not (preparation or wanted["log_file"]):
        return list(wanted["command"])
    program = "\n".join([part("fail"), part("home"), *preparation, *_start(wanted)])
    return ["sh", "-c", program, "vcsched", *([script.text] if script else []), *wanted["command"]]


def variables(wanted: Obj) -> dict[str, str]:
    """Return the variables that carry the files, and those from which `logs` learns what the program does."""
    found = _packed_files(wanted)
    if wanted["array"] and wanted["array"].is_renumbered:
        found[arrays.VARIABLE] = wanted["array"].text
    if wanted["log_file"]:
        found |= {LOG_FILE: wanted["log_file"], "PYTHONUNBUFFERED": "1"}  # a signal would discard Python's buffer
    return found


def session(job: Progress, words: tuple[str, ...]) -> tuple[str, ...]:
    """Return a command for `kubectl exec` that has the task numbers and directory of the container's own command."""
    has_ids = job.is_submitted and job.variable(_ARRAY_ID) and job.variable("SLURM_JOB_ID")
    lines = [part("job_id")] if has_ids else []
    if listed := job.variable(arrays.VARIABLE):
        lines.append(_task_number(listed))
    containers = items(job.obj, "spec.template.spec.containers")
    if any(_WORK in word for each in containers for word in each.get("command", ())):
        lines.append(f"[ ! -d {_WORK} ] || cd {_WORK}")
    return ("sh", "-c", "\n".join([*lines, 'exec "$@"']), "vcsched", *words) if lines else words


def _preparation(wanted: Obj) -> Iterator[str]:
    script, array = wanted["script"], wanted["array"]
    if script and _ARRAY_ID in wanted["env"]:
        yield part("job_id")
    if array and array.is_renumbered:
        yield _task_number(array.text)
    if names := _packed_files(wanted):
        yield part("files", parts=" ".join(names))
    if script:
        yield _script(script)
    if script and not wanted["workdir"]:
        yield part("directory")


def _start(wanted: Obj) -> Iterator[str]:
    """Run the command. A script is supervised, and a shell, as that passes on no signal."""
    log_file = wanted["log_file"]
    if not (log_file or wanted["script"] or any(map(_SHELL.fullmatch, wanted["command"]))):
        yield 'exec "$@"'
        return
    yield from (part("processes"), part("terminate"))
    yield f"_log={_with_rank(log_file)}\n{part('open_log')}" if log_file else "exec 3>&1 4>&2"
    yield part("supervise")
    if log_file:
        yield part("close_log")
    yield "exit $_status"


def _with_rank(path: str) -> str:
    """Return a word of the shell for a path that may contain `RANK`."""
    return "".join(
        f'"$(printf %{each or ""}d "$JOB_COMPLETION_INDEX")"' if position % 2 else shlex.quote(each)
        for position, each in enumerate(RANKS.split(path))
    )


def _task_number(listed: str) -> str:
    return part("task_number", spans=" ".join(f"{s.start}:{s.step}:{len(s)}" for s in arrays.spans_of(listed)))


def _script(script: Script) -> str:
    needed, *_ = script.interpreter or script.text.partition("\n")[0][2:].split() or [""]
    path = posixpath.join(FOLDER, script.path)
    return part("script", script=path, word=script.word, interpreter=shlex.join(script.interpreter), needed=needed)


def _packed_files(wanted: Obj) -> dict[str, str]:
    text, size = base64.b64encode(wanted["archive"]).decode(), _LONGEST_VARIABLE
    return {f"VCSCHED_FILES_{at // size}": text[at : at + size] for at in range(0, len(text), size)}
