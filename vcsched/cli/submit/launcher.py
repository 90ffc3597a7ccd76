"""The lines of POSIX shell that prepare a container and then start the user's command.

A job that needs no preparation gets none, so its image needs no shell.
"""

from __future__ import annotations

import base64
import posixpath
import re
import shlex
from collections.abc import Iterator

from vcsched.cli.logs.progress import LOG_FILE, Progress
from vcsched.cli.submit.files import FOLDER
from vcsched.cli.submit.script import Script
from vcsched.cli.submit.termination import TERMINATE
from vcsched.kube.workloads import arrays
from vcsched.kube.workloads.outline import Obj, items

TASK_ID = "SLURM_ARRAY_TASK_ID"
RANK = "{rank}"
"""Stands for the rank or task number in the path of a log file. `{rank:03}` pads it with zeros to three digits."""
RANKS = re.compile(r"\{rank(?::(0[0-9]+))?\}")
HOME, USER = f"{FOLDER}-home", "vcsched"
"""The home and name of a user whose id `submit` sets, since the image may not know that id."""
OWN_HOME = f"""\
[ "$HOME" = {HOME} ] && [ -r /etc/passwd ] && _uid=$(id -u 2>/dev/null) &&
while IFS=: read -r _name _rest _id _rest _rest _home _rest; do
  [ "$_id" = "$_uid" ] && [ -d "$_home" ] && [ -w "$_home" ] || continue
  HOME=$_home; [ "$USER" != {USER} ] || USER=$_name; break
done </etc/passwd"""
"""Replaces `HOME` and `USER` with those of the image, if that has the user with a writable home."""
_ARRAY_ID = "SLURM_ARRAY_JOB_ID"
_NUMBER_JOB = f"SLURM_JOB_ID=$(({_ARRAY_ID} + JOB_COMPLETION_INDEX)); SLURM_JOBID=$SLURM_JOB_ID"
"""Gives each task of an array its own job ID, as Slurm does; scripts name their results after it."""
_PART = 100_000  # Linux limits a variable to 128 KiB
_FAIL = 'fail() { printf "vcsched: %s\\n" "$1" >&2; exit 126; }'
_SHELL = re.compile(r"(.*/)?(ba|da|a|z|k)?sh|.*\.(ba)?sh")
_SIGNALS = "HUP INT QUIT TERM USR1 USR2"
_WORK = f"{FOLDER}/.work"
_WRITABLE_DIRECTORY = f"""\
if [ ! -w . ] && mkdir -p {_WORK}; then
  for _entry in * .[!.]*; do
    case $PWD$_entry in /bin|/dev|/etc|/lib|/media|/run|/sys|/var) continue;; esac
    [ ! -e "$_entry" ] || ln -s "${{PWD%/}}/$_entry" {_WORK}
  done
  cd {_WORK}
fi
[ "$SLURM_SUBMIT_DIR" != {FOLDER} ] || SLURM_SUBMIT_DIR=$PWD"""
"""Leaves a working directory that the user cannot write to. Links keep relative paths to the image's files valid,
except to system directories, whose names a script may want for its own."""
_SUPERVISE = f"""\
{TERMINATE}
env --default-signal=INT true 2>/dev/null && set -- env --default-signal=INT,QUIT sh -c 'exec "$@"' vcsched "$@"
for _signal in {_SIGNALS}; do trap "_again=1; kill -$_signal \\$! 2>/dev/null" $_signal; done
trap '_again=1 _stopped=1; _terminate 2>/dev/null' TERM
(trap - INT QUIT; exec "$@" >&3 2>&4 3>&- 4>&-) & _child=$!
exec 3>&- 4>&- 2>/dev/null
while _again=; wait $_child; _status=$?; [ -n "$_again" ] && [ $_status -gt 128 ]; do :; done
trap '' {_SIGNALS}
[ "$_status" != 0 ] || [ -z "$_stopped" ] || [ -z "$_is_sent" ] || _status=143
_await $_awaited"""
"""Runs the command with its output on the descriptors 3 and 4, forwards signals, and leaves its status in `_status`.

A sent script that was stopped does not succeed, or Kubernetes would count it as done after an eviction.
A container ends with its first process, so that waits for all that got SIGTERM, or they would lose their grace period.
A shell starts background commands with INT and QUIT ignored, and not every shell can undo that; GNU `env` can.
"""
_TEE = f"""\
mkdir -p "${{_log%/*}}" && echo "vcsched: $(uname -n) starts at $(date -u +%FT%TZ)" >>"$_log" ||
  fail "cannot write $_log as user $(id -u); on a new volume, --fs-group $(id -g) gives all its files to your group"
mkfifo "$_pipe" && command -v tee >/dev/null || fail "keeping the output needs mkfifo and tee in the image"
(trap '' {_SIGNALS}; exec tee -a "$_log" <"$_pipe") & _tee=$!
exec 3>"$_pipe" 4>&3; rm "$_pipe"
{_SUPERVISE}
(sleep 5; kill -KILL $_tee) >/dev/null &
wait $_tee; kill -KILL $!
exit $_status"""
"""Runs the command with a copy of its output in a file.

It outlives `tee`, or the last lines would be lost. That wait is bounded, as a process left behind keeps the pipe open.
"""


def command(wanted: Obj) -> list[str]:
    """Return the container's command. A script is one of its words, where the controller `retry` looks for torchrun."""
    script, array = wanted["script"], wanted["array"]
    lines = [_NUMBER_JOB] if script and _ARRAY_ID in wanted["env"] else []
    lines += _renumber(array.text if array and array.is_renumbered else "")
    lines += [*_unpack(wanted), *(_write(script, wanted["workdir"]) if script else ())]
    if not (lines or wanted["log_file"]):
        return list(wanted["command"])
    program = "\n".join([_FAIL, OWN_HOME, *lines, _start(wanted)])
    return ["sh", "-c", program, "vcsched", *([script.text] if script else []), *wanted["command"]]


def variables(wanted: Obj) -> dict[str, str]:
    """Return the variables that carry the files, and those from which `logs` learns what the lines do."""
    found = _packed_files(wanted)
    if wanted["array"] and wanted["array"].is_renumbered:
        found[arrays.VARIABLE] = wanted["array"].text
    if wanted["log_file"]:
        found |= {LOG_FILE: wanted["log_file"], "PYTHONUNBUFFERED": "1"}  # a signal would discard Python's buffer
    return found


def session(job: Progress, words: tuple[str, ...]) -> tuple[str, ...]:
    """Return a command for `kubectl exec` that has the task numbers and directory of the container's own command."""
    has_ids = job.is_submitted and job.variable(_ARRAY_ID) and job.variable("SLURM_JOB_ID")
    lines = [*([_NUMBER_JOB] if has_ids else ()), *_renumber(job.variable(arrays.VARIABLE))]
    containers = items(job.obj, "spec.template.spec.containers")
    if any(_WORK in word for each in containers for word in each.get("command", ())):
        lines.append(f"[ ! -d {_WORK} ] || cd {_WORK}")
    return ("sh", "-c", "\n".join([*lines, 'exec "$@"']), "vcsched", *words) if lines else words


def _start(wanted: Obj) -> str:
    """Return the lines that run the command. A script is supervised, and a shell, as that passes on no signal."""
    if wanted["log_file"]:
        return _logged(wanted["log_file"])
    is_supervised = wanted["script"] or any(map(_SHELL.fullmatch, wanted["command"]))
    return f"exec 3>&1 4>&2\n{_SUPERVISE}\nexit $_status" if is_supervised else 'exec "$@"'


def _logged(path: str) -> str:
    word = "".join(
        f'"$(printf %{part or ""}d "$JOB_COMPLETION_INDEX")"' if position % 2 else shlex.quote(part)
        for position, part in enumerate(RANKS.split(path))
    )
    return f"_log={word} _pipe={FOLDER}/.output\n{_TEE}"


def _renumber(listed: str) -> Iterator[str]:
    """Replace the pod's index with the number of its task, if there is a list of those."""
    if not listed:
        return
    first = 0
    for span in arrays.spans_of(listed):
        number = f"{span.start} + (JOB_COMPLETION_INDEX - {first}) * {span.step}"
        yield f'[ "$JOB_COMPLETION_INDEX" -lt {first} ] || {TASK_ID}=$(({number}))'
        first += len(span)
    yield f"JOB_COMPLETION_INDEX=${TASK_ID}"


def _packed_files(wanted: Obj) -> dict[str, str]:
    text = base64.b64encode(wanted["archive"]).decode()
    return {f"VCSCHED_FILES_{at // _PART}": text[at : at + _PART] for at in range(0, len(text), _PART)}


def _unpack(wanted: Obj) -> Iterator[str]:
    if names := _packed_files(wanted):
        parts = " ".join(f'"${name}"' for name in names)
        yield f"printf %s {parts} | base64 -d | tar -xzf - -C {FOLDER} ||"
        yield '  fail "--file needs base64, tar and gzip in the image"'
        yield f"unset {' '.join(names)}"


def _write(script: Script, workdir: str) -> Iterator[str]:
    """Write the first argument to the script's file, and put the words that run it in its place."""
    path = posixpath.join(FOLDER, script.path)
    file, folder = shlex.quote(path), shlex.quote(posixpath.dirname(path))
    yield f'mkdir -p {folder} && rm -f {file} && printf %s "$1" >{file} && chmod +x {file} && shift || exit'
    if script.word:
        note = (
            f"vcsched: the container has its own {script.word}, which runs; --script {script.word} runs your local one"
        )
        yield f'if _own=$(command -v {shlex.quote(script.word)}) && [ -f "$_own" ] && [ -x "$_own" ]; then'
        yield f'[ "$(cat "$_own")" = "$(cat {file})" ] || printf "%s\\n" {shlex.quote(note)} >&2'
        yield 'set -- "$_own" "$@"; else'
    for program in (script.interpreter or script.text.partition("\n")[0][2:].split())[:1]:
        lack = f"the image has no {program} to run {script.path}; change the script's first line, or the image"
        yield f"command -v {shlex.quote(program)} >/dev/null || fail {shlex.quote(lack)}"
    yield f'set -- {shlex.join([*script.interpreter, path])} "$@"; _is_sent=1'
    if not workdir:
        yield _WRITABLE_DIRECTORY
    if script.word:
        yield "fi"
