"""Builds the program in POSIX shell that prepares a container and then starts the user's command.

The program consists of the files in `sh` that the job needs, each after the variables that it reads. A job that needs
no preparation and no fence gets none, so its image needs no shell.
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
from vcsched.kube import keys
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
_PYTHON = re.compile(r"python[0-9.]*")
_PYTHON_TOOLS = ("torchrun", "accelerate", "deepspeed")
_FIND_SHELL = """\
import os, sys
is_plain = all(name.replace("_", "a").isalnum() and not name[0].isdigit() for name in os.environ)
shell = ["sh"] if is_plain else ["bash", "--posix"]
try:
    os.execvp(shell[0], shell + sys.argv[1:])
except OSError:
    os.write(2, ("vcsched: this pod has no fence, since the image has no %s\\n" % shell[0]).encode())
    os.execvp(sys.argv[4], sys.argv[4:])"""
"""Takes the arguments of `sh -c`, and runs the command by itself in an image that has Python and no shell. Only bash
passes on variables with names such as `api-key`."""

POLL_S = 5.0
"""The interval at which a pod reads the record of its fence."""
PATIENCE = 5
"""The polls for which such a read may hang before the program is paused."""
WAIT_S = 35.0
"""How long a pod waits for an earlier one that has not recorded its end. By then that one is killed or paused."""


def part(name: str, **inputs: str) -> str:
    """Return a file of `sh` without its comments, since every pod stores it, after assignments of its inputs."""
    source = resources.files("vcsched.cli.submit").joinpath("sh", f"{name}.sh").read_text(encoding="utf-8")
    code = [line for line in map(str.strip, source.splitlines()) if line and not line.startswith("#")]
    return "\n".join([*(f"_{each}={shlex.quote(value)}" for each, value in inputs.items()), *code])


def command(wanted: Obj) -> list[str]:
    """Return the container's command. A script is one of its words, where the controller `retry` looks for torchrun."""
    script = wanted["script"]
    if _needs_shell(wanted):
        parts = [part("fail"), part("home"), *_preparation(wanted), *_start(wanted)]
    elif wanted["fence"]:
        parts = list(_start(wanted))
    else:
        return list(wanted["command"])
    return [
        *shell_for(wanted),
        "-c",
        "\n".join(parts),
        "vcsched",
        *([script.text] if script else []),
        *wanted["command"],
    ]


def shell_for(wanted: Obj) -> list[str]:
    """Return the words that start a shell and need no more of the image than the job does; none if there are none."""
    if _needs_shell(wanted):
        return ["sh"]
    first = wanted["command"][0] if wanted["command"] else ""
    folder, name = posixpath.split(first)
    if name == "bash":
        return [first, "--posix"]
    if _SHELL.fullmatch(name):
        return [first if name == "sh" else "sh"]
    if _PYTHON.fullmatch(name):
        return [first, "-c", _FIND_SHELL]
    return [posixpath.join(folder, "python3"), "-c", _FIND_SHELL] if name in _PYTHON_TOOLS else []


def own_fields(wanted: Obj) -> dict[str, str]:
    """Return the variables by which the program knows its pod, each with the path of the pod's field."""
    fields = {"VCSCHED_POD": "metadata.name"} if wanted["fence"] or wanted["log_file"] else {}
    return fields | ({"VCSCHED_JOB_UID": f"metadata.labels['{keys.BATCH_CONTROLLER_UID}']"} if wanted["fence"] else {})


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


def _needs_shell(wanted: Obj) -> bool:
    is_renumbered = wanted["array"] and wanted["array"].is_renumbered
    return bool(wanted["script"] or wanted["archive"] or wanted["log_file"] or is_renumbered)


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
    log_file, fence = wanted["log_file"], wanted["fence"]
    if not (log_file or fence or wanted["script"] or any(map(_SHELL.fullmatch, wanted["command"]))):
        yield 'exec "$@"'
        return
    yield from (part("processes"), part("terminate"))
    if fence:
        folders = [folder for each in fence.values() for folder in each]
        times = {"poll_s": f"{POLL_S:g}", "patience": str(PATIENCE), "wait_s": f"{WAIT_S:g}"}
        yield part("fence", volumes=shlex.join(fence), folders=shlex.join(folders), **times)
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
