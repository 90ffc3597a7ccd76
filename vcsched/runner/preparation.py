"""Prepares a container for its command: the user's home, the sent files, the script and the working directory."""

import base64
import io
import os
import shutil
import tarfile
from contextlib import suppress
from itertools import count, takewhile
from pathlib import Path

from vcsched.runner.plan import FILES, PLAN, SCRIPT, USER, Script
from vcsched.runner.pod import FailureError, Pod

_SYSTEM_FOLDERS = ("/bin", "/dev", "/etc", "/lib", "/media", "/run", "/sys", "/var")
_ACCOUNTS, _RESOLVER = Path("/etc/passwd"), Path("/etc/resolv.conf")


def variables_of(pod: Pod) -> dict[str, str]:
    """Return the variables for the programs of a pod: those of its container, without the runner's large inputs."""
    found = {name: value for name, value in pod.variables.items() if not name.startswith((PLAN, SCRIPT, FILES))}
    if found.get("HOME") == f"{pod.plan.folder}-home" and (account := _account()):
        found["HOME"] = account[1]
        found |= {"USER": account[0]} if found.get("USER") == USER else {}
    if pod.plan.is_array:
        found["JOB_COMPLETION_INDEX"] = str(pod.number)
        found |= {"SLURM_ARRAY_TASK_ID": str(pod.number)} if pod.value("ARRAY") else {}
    if pod.plan.keeps_output:
        found.setdefault("PYTHONUNBUFFERED", "1")  # a signal would discard Python's buffer
    if pod.plan.slurm:
        has_peers = pod.plan.in_first_pod and pod.plan.pods > 1
        own = [str(pod.programs_folder / each) for each in ("slurm", "remote")[: 1 + has_peers]]
        found["PATH"] = os.pathsep.join([*own, found.get("PATH", os.defpath)])
        found |= _search_domains(pod.plan.job) if pod.plan.pods > 1 else {}
    return found


def _account() -> tuple[str, str] | None:
    """Return the name and the home of this user in the image, if that home is writable."""
    with suppress(OSError):
        for entry in (line.split(":") for line in _ACCOUNTS.read_text(errors="replace").splitlines()):
            if entry[5:] and entry[2] == str(os.getuid()) and os.path.isdir(entry[5]) and os.access(entry[5], os.W_OK):
                return entry[0], entry[5]
    return None


def _search_domains(job: str) -> dict[str, str]:
    """Return the variable that makes the short names of a job's pods resolve under an unusual cluster domain."""
    with suppress(OSError):
        for key, *domains in (line.split() or [""] for line in _RESOLVER.read_text(errors="replace").splitlines()):
            if key == "search" and domains and ".svc." in domains[0] and f"{job}.{domains[0]}" not in domains:
                return {"LOCALDOMAIN": " ".join([f"{job}.{domains[0]}", *domains])}
    return {}


def unpack_files(pod: Pod) -> None:
    """Unpack the files of --file into the plan's folder."""
    if packed := "".join(takewhile(bool, (pod.variables.get(f"{FILES}{part}", "") for part in count()))):
        with tarfile.open(fileobj=io.BytesIO(base64.b64decode(packed))) as archive:
            archive.extractall(pod.plan.folder, filter="fully_trusted")  # the user's own, and links may lead anywhere


def command_of(pod: Pod, words: list[str], variables: dict[str, str]) -> tuple[list[str], str]:
    """Write the job's script, if it has one, and move to the directory in which the command starts.

    Return the command, and a remark for the log or "". Raises `FailureError`.
    """
    if (script := pod.plan.script) is None:
        return words, ""
    path, text = script_path(pod, script), os.fsencode(pod.variables[SCRIPT])
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    path.write_bytes(text)
    path.chmod(0o755)
    if script.word and (own := shutil.which(script.word, path=variables.get("PATH"))):
        differs = f"the container has its own {script.word}, which runs; --script {script.word} runs your local one"
        return [own, *words], differs * (os.access(own, os.R_OK) and Path(own).read_bytes() != text)
    needed = script.interpreter or os.fsdecode(text.partition(b"\n")[0][2:]).split()
    if needed and not shutil.which(needed[0], path=variables.get("PATH")):
        raise FailureError(
            f"the image has no {needed[0]} to run {script.path}; change the script's first line, or the image"
        )
    if not (pod.plan.has_workdir or os.access(".", os.W_OK)):
        _leave_for(Path(pod.plan.folder, ".work"))
    return [*script.interpreter, str(path), *words], ""


def script_path(pod: Pod, script: Script) -> Path:
    return Path(os.path.normpath(Path(pod.plan.folder, script.path)))


def _leave_for(folder: Path) -> None:
    """Move from a working directory that the user cannot write to into a new folder.

    Links keep relative paths to the image's files valid, except to system folders, whose names a script may want.
    """
    folder.mkdir(exist_ok=True)
    with suppress(OSError):
        for entry in Path.cwd().iterdir():
            if str(entry) not in _SYSTEM_FOLDERS:
                (folder / entry.name).symlink_to(entry)
    os.chdir(folder)
