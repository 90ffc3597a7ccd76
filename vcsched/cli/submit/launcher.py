"""Builds the launcher: a POSIX shell program that prepares a container and then starts the user's command.

The launcher is assembled from the files in `sh/` that the job needs. Each file's code is preceded by assignments of its
input variables. A job gets no launcher if its image may lack a shell.

The launcher also supervises the command. If the command exits with 0 after SIGTERM, the launcher exits with 143, so
that an interrupted pod does not count as completed.
"""

import base64
import math
import posixpath
import re
import shlex
from collections.abc import Iterator
from importlib import resources

from vcsched.cli.logs.progress import LOG_FILE, Progress
from vcsched.cli.submit import calls, steps
from vcsched.cli.submit.files import FOLDER
from vcsched.cli.submit.script import Script
from vcsched.kube import keys
from vcsched.kube.workloads import arrays
from vcsched.kube.workloads.outline import Obj, items

TASK_ID = "SLURM_ARRAY_TASK_ID"
RANK = "{rank}"
"""The placeholder for the rank or task number in the path of a log file.

`{rank:03}` pads it with zeros to three digits.
"""
RANKS = re.compile(r"\{rank(?::(0[0-9]+))?\}")
HOME, USER = f"{FOLDER}-home", "vcsched"
"""The home directory and user name that a container gets when `submit` sets its user ID.

The image may have no account for that ID.
"""
_ARRAY_ID = "SLURM_ARRAY_JOB_ID"
_DEFAULT_GRACE_S = 30  # that of Kubernetes
_LONGEST_VARIABLE = 100_000  # Linux limits a variable to 128 KiB
_SHELL = re.compile(r"(.*/)?(ba|da|a|z|k)?sh|.*\.(ba)?sh")
_WORK = f"{FOLDER}/.work"
_PYTHON = re.compile(r"python[0-9.]*")
_PYTHON_TOOLS = ("torchrun", "accelerate", "deepspeed")
_HAS_PYTHON = re.compile(r"(.*/)?([^/]*venv|[^/]*conda[0-9]*|envs/[^/]+)/bin/?|/usr/bin/?")
"""Matches the folders in which a tool such as `torchrun` is sure to have `python3` next to it.

~/.local/bin and /usr/local/bin do not match, because pip also installs tools there for a Python that is elsewhere.
"""
_FIND_SHELL = """\
import os, sys
is_plain = all(name.replace("_", "a").isalnum() and not name[0].isdigit() for name in os.environ)
shell = ["sh"] if is_plain else ["bash", "--posix"]
try:
    os.execvp(shell[0], shell + sys.argv[1:])
except OSError:
    if "VCSCHED_JOB" in os.environ:
        os.write(2, ("vcsched: this pod has no fence, since the image has no %s\\n" % shell[0]).encode())
    os.execvp(sys.argv[4], sys.argv[4:])"""
"""A Python program that takes the place of `sh -c` in an image that has Python but may have no shell.

It runs the launcher in a shell if there is one, and otherwise runs the user's command directly. In the second case it
prints a warning if the job was meant to have a fence, which `VCSCHED_JOB` shows. If an environment variable has a name
such as `api-key`, only bash will do, because other shells drop such variables.
"""

POLL_S = 5.0
"""The interval at which a pod reads the record of its fence."""
PATIENCE = 5
"""The number of polling intervals for which reading the fence's record may hang before the user's program is paused."""
WAIT_S = 35.0
"""How long a replacement pod waits before it starts the user's program, if the old pod has not recorded its end.

Within this time, the old pod's fence has killed or paused the old copy of the program.
"""
APART_S = 60
"""How much later a job without `--name` must be submitted, so that its fence stops an identical job's pods.

No pod is force-deleted sooner. Jobs that are submitted together may overlook each other, and must all keep running.
"""
LOOKUPS = 60
"""How many times a pod tries to resolve another pod's address, once a second, before it uses the host name instead."""
_TRAITS = {  # of a script, for its prelude
    "looks_up": r"\b(getent|nslookup|dig|ping|gethostbyname)\b|[(`]host ",
    "sets_path": r"\bPATH=(?!.*\$\{?PATH\b)|/etc/profile",
}


def part(name: str, **inputs: str) -> str:
    """Return the shell code of `sh/<name>.sh`, preceded by assignments of `inputs`.

    Comments are stripped, because every pod stores the code.
    """
    source = resources.files("vcsched.cli.submit").joinpath("sh", f"{name}.sh").read_text(encoding="utf-8")
    code = [line for line in map(str.strip, source.splitlines()) if line and not line.startswith("#")]
    return "\n".join([*(f"_{each}={shlex.quote(value)}" for each, value in inputs.items()), *code])


def command(wanted: Obj) -> list[str]:
    """Return the container's command: the launcher, if the job gets one, followed by the user's command.

    The whole text of a script is one argument. The `retry` controller relies on that to see whether the script uses
    `torchrun`.
    """
    script = wanted["script"]
    if _needs_shell(wanted):
        parts = [part("fail"), part("home"), *_preparation(wanted), *_start(wanted)]
    elif shell_for(wanted):
        parts = list(_start(wanted))
    else:
        return list(wanted["command"])
    return [
        *shell_for(wanted),
        "-c",
        "\n".join(parts),
        "vcsched",
        *([_with_prelude(script) if wanted.get("layout") else script.text] if script else []),
        *wanted["command"],
    ]


def shell_for(wanted: Obj) -> list[str]:
    """Return the command that starts a shell in the job's image, or an empty list if the image may have none.

    The image is not inspected. `sh` is assumed if the job cannot run without the launcher, as with a script or a log
    file. For other jobs, the shell is reached through the user's own command, such as `bash` or `python`.
    """
    if _needs_shell(wanted):
        return ["sh"]
    first = wanted["command"][0] if wanted["command"] else ""
    folder, name = posixpath.split(first)
    if name == "bash":
        return [first, "--posix"]
    path = wanted["env"].get("PATH")  # it replaces that of the image
    if _SHELL.fullmatch(name):
        return [first if name == "sh" else "sh" if path is None else "/bin/sh"]
    if _PYTHON.fullmatch(name):
        return [first, "-c", _FIND_SHELL]
    searched = folder or path
    if name in _PYTHON_TOOLS and (searched is None or any(map(_HAS_PYTHON.fullmatch, searched.split(":")))):
        return [posixpath.join(folder, "python3"), "-c", _FIND_SHELL]
    return []


def own_fields(wanted: Obj) -> dict[str, str]:
    """Return the environment variables that tell the launcher about its pod, each with its downward API field path."""
    fields = {"VCSCHED_POD": "metadata.name"} if wanted["fence"] or wanted["log_file"] else {}
    if wanted.get("signal"):
        fields["VCSCHED_TIME"] = f"metadata.annotations['{keys.RUNNING_ESTIMATE}']"
    if wanted["fence"]:
        fields |= {
            "VCSCHED_NAMESPACE": "metadata.namespace",
            "VCSCHED_JOB": f"metadata.labels['{keys.BATCH_JOB_NAME}']",
        }
    return fields


def is_fenced(job: Obj) -> bool:
    """Return whether a Job's launcher includes the fence (`sh/fence.sh`).

    The fence lets a later job with the same name or fingerprint stop this Job's pods.
    """
    containers = items(job, "spec.template.spec.containers")
    return any(each["name"] == "VCSCHED_JOB" for container in containers for each in items(container, "env"))


def variables(wanted: Obj) -> dict[str, str]:
    """Return the container's environment variables that the launcher and `vcsched logs` read.

    They hold the packed files, an array's task numbers and the path of the log file.
    """
    found = _packed_files(wanted)
    if wanted["array"] and wanted["array"].is_renumbered:
        found[arrays.VARIABLE] = wanted["array"].text
    if wanted["log_file"]:
        found |= {LOG_FILE: wanted["log_file"], "PYTHONUNBUFFERED": "1"}  # a signal would discard Python's buffer
    return found


def session(job: Progress, words: tuple[str, ...]) -> tuple[str, ...]:
    """Wrap the command `words` for `kubectl exec` into a pod of a job from `submit`.

    The command then has the same task number, Slurm job ID and working directory as the pod's own program.
    """
    has_ids = job.is_submitted and job.variable(_ARRAY_ID) and job.variable("SLURM_JOB_ID")
    lines = [part("job_id")] if has_ids and job.variable("SLURM_NNODES") in ("", "1") else []
    if job.variable(arrays.VARIABLE):
        lines.append(part("task_number"))
    containers = items(job.obj, "spec.template.spec.containers")
    if any(_WORK in word for each in containers for word in each.get("command", ())):
        lines.append(f"[ ! -d {_WORK} ] || cd {_WORK}")
    return ("sh", "-c", "\n".join([*lines, 'exec "$@"']), "vcsched", *words) if lines else words


def _needs_shell(wanted: Obj) -> bool:
    is_renumbered = wanted["array"] and wanted["array"].is_renumbered
    return bool(wanted["script"] or wanted["archive"] or wanted["log_file"] or is_renumbered or wanted.get("signal"))


def _preparation(wanted: Obj) -> Iterator[str]:
    script, array = wanted["script"], wanted["array"]
    if wanted.get("signal"):
        yield part("start_time")
    if wanted.get("layout"):
        yield from _stand_ins(wanted)
    if script and _ARRAY_ID in wanted["env"] and wanted["pods"] == 1:  # the pods of a gang share their ID
        yield part("job_id")
    if array and array.is_renumbered:
        yield part("task_number")
    if names := _packed_files(wanted):
        yield part("files", parts=" ".join(names))
    if script:
        yield _script(script)
    if script and not wanted["workdir"]:
        yield part("directory")


def _start(wanted: Obj) -> Iterator[str]:
    """Yield the shell code that runs the user's command under the launcher's supervisor.

    The code also sets up the timer for --signal, the log file, and the fence that stops an old copy of the pod.
    """
    log_file, fence, signal = wanted["log_file"], wanted["fence"], wanted.get("signal")
    yield from (part("processes"), part("terminate"))
    if fence:
        folders = [folder for each in fence.values() for folder in each]
        times = {"poll_s": f"{POLL_S:g}", "patience": str(PATIENCE), "wait_s": f"{WAIT_S:g}"}
        times["apart_s"] = str(APART_S)
        yield part("fence", volumes=shlex.join(fence), folders=shlex.join(folders), **times)
    if signal:
        is_for_tasks = "1" if wanted.get("layout") and not signal.is_for_script else ""
        yield part("warning", warning=signal.name, lead_s=str(signal.lead_s), is_for_tasks=is_for_tasks)
    yield f"_log={_with_rank(log_file)}\n{part('open_log')}" if log_file else "exec 3>&1 4>&2"
    yield part("supervise")
    if log_file:
        yield part("close_log")
    if signal:
        yield "kill $_timer"
    if wanted.get("layout"):
        yield part("stand_ins_end")
    yield "exit $_status"


def _with_rank(path: str) -> str:
    """Quote a path for the shell, replacing each `RANK` placeholder with an expression for the pod's rank."""
    return "".join(
        f'"$(printf %{each or ""}d "$JOB_COMPLETION_INDEX")"' if position % 2 else shlex.quote(each)
        for position, each in enumerate(RANKS.split(path))
    )


def _stand_ins(wanted: Obj) -> Iterator[str]:
    """Yield the shell code that gives a Slurm script its node list, and emulations of `srun` and `scontrol`.

    The emulations also work when the script calls them through other scripts or programs.
    """
    script, layout, signal = wanted["script"], wanted["layout"], wanted.get("signal")
    yield part("nodes", job=wanted["name"], pods=str(wanted["pods"]), calls_srun="1" * layout.calls_srun)
    of_job = {"tasks": str(layout.tasks), "script": posixpath.join(FOLDER, script.path), "tries": str(LOOKUPS)}
    gpus = {"gpus": wanted["gpus"], "gpus_per_task": layout.gpus_per_task, "tasks_per_gpu": layout.tasks_per_gpu}
    names = {"valued": " ".join(steps.VALUED), "switches": " ".join(steps.SWITCHES)}
    names["aliases"] = " ".join(f"{spelling}:{name}" for spelling, name in steps.ALIASES.items())
    program = (
        part("processes"),
        part("slurm_programs", **of_job),
        *([part("ssh")] if wanted["pods"] > 1 else []),
        part("srun_options", **names, **{name: str(count) for name, count in gpus.items()}),
        part("srun_step"),
        part("srun_tasks", warning=signal.name if signal else ""),
    )
    traits = {name: "1" * bool(re.search(pattern, script.code)) for name, pattern in _TRAITS.items()}
    prelude = part("prelude", **traits) if _has_prelude(script) else ""
    grace_s = math.ceil(wanted.get("grace_period_s") or _DEFAULT_GRACE_S)
    yield part("stand_ins", program="\n".join(program), prelude=prelude, grace_s=str(grace_s))
    if wanted["gpus"] and "CUDA_VISIBLE_DEVICES" in script.code:
        yield 'export CUDA_VISIBLE_DEVICES="${CUDA_VISIBLE_DEVICES-$SLURM_JOB_GPUS}"'


def _has_prelude(script: Script) -> bool:
    return script.is_shell and (calls.names(script, "srun") or calls.names(script, "scontrol"))


def _with_prelude(script: Script) -> str:
    """Return the text of a Slurm script, changed to source `sh/prelude.sh` first if it uses `srun` or `scontrol`.

    Line numbers stay the same.
    """
    at = script.text.find("\n") + 1 if script.text.startswith("#!") else 0
    return script.text[:at] + f". {FOLDER}/.slurm/prelude; " * _has_prelude(script) + script.text[at:]


def _script(script: Script) -> str:
    needed, *_ = script.interpreter or script.text.partition("\n")[0][2:].split() or [""]
    path = posixpath.join(FOLDER, script.path)
    return part("script", script=path, word=script.word, interpreter=shlex.join(script.interpreter), needed=needed)


def _packed_files(wanted: Obj) -> dict[str, str]:
    text, size = base64.b64encode(wanted["archive"]).decode(), _LONGEST_VARIABLE
    return {f"VCSCHED_FILES_{at // size}": text[at : at + size] for at in range(0, len(text), size)}
