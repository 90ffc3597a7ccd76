"""Finds the local script of `submit`: in --script, as the first word of the command, or on standard input."""

import os
import posixpath
import re
import stat
import sys
from contextlib import suppress
from pathlib import Path, PurePosixPath
from typing import NamedTuple

import click
from click.core import ParameterSource

from vcsched import reading
from vcsched.cli.client.asking import WrongUseError
from vcsched.cli.logs.progress import say
from vcsched.cli.submit import files
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj

MOST_BYTES = 100 << 10
"""The size limit of a script.

The script is one argument of the container's command, and Linux limits each argument to 128 KiB.
"""
_SUFFIXES = (".sh", ".bash", ".py", ".slurm", ".sbatch")
_READS_INPUT = re.compile(r"(\S*/)?((ba|da|a|z|k)?sh( -[elsuvx]+)*|python[0-9.]*( -[uBO]+)*)( -)?")


class Script(NamedTuple):
    """A local script that is sent with a job.

    - `path`: the script's path in the container, relative to `files.FOLDER`.
    - `interpreter`: the command that runs the script. It is empty if the script's `#!` line decides.
    - `word`: the script's name as the user typed it, such as `train.sh`, if that could also mean a program in the
      image; otherwise "". If the image has such a program, it runs instead of the script.
    """

    path: str
    text: str
    interpreter: tuple[str, ...] = ()
    word: str = ""

    @property
    def is_python(self) -> bool:
        """Whether the script is run by Python, and so must not be parsed as shell code."""
        return self.path.endswith(".py") or "python" in (self.interpreter or self.text.split("\n"))[0]

    @property
    def is_shell(self) -> bool:
        """Whether the script is run by a shell of the Bourne family."""
        return bool(re.search(r"\b(ba|da|a|z|k)?sh\b", (self.interpreter or self.text.split("\n"))[0]))

    @property
    def code(self) -> str:
        """The script's text with comments removed. Line numbers stay the same."""
        return "\n".join(re.sub(r"(^|\s)#.*", "", line) for line in self.text.split("\n"))

    @property
    def aligned_code(self) -> str:
        """The script's text with comments replaced by spaces, so that each word keeps its offset."""
        return "\n".join(map(str.ljust, self.code.split("\n"), map(len, self.text.split("\n")), strict=False))


def take_script(wanted: Obj) -> Script | None:
    """Read the local script that the options of `submit` name, or return None if there is none.

    The script's name is removed from `wanted["command"]`, which then has only its arguments. Raises `WrongUseError`.
    """
    words = wanted["command"]
    if wanted["script"]:
        return _read(wanted["script"])
    if not words:
        return _read("-") if _input_is_script() else None
    if words[0] == "-" or is_script(Path(words[0])):
        wanted["command"] = words[1:]
        return _read(words[0])._replace(word="" if words[0] == "-" or wanted["files"] else words[0])
    if _READS_INPUT.fullmatch(" ".join(words)) and sys.stdin and not sys.stdin.isatty() and (text := _text("-")):
        wanted["command"] = ()
        flags = (word.replace("s", "") for word in words[1:])  # -s and - would make it read the pod's input
        return Script("stdin", text, (words[0], *(flag for flag in flags if flag != "-")))
    if script := _sent_with_directives(wanted):
        wanted["command"] = words[len(script.interpreter) + 1 :]
        return script
    if not wanted["workdir"] and _is_absent(words[0], wanted["files"]):
        say(f"Warning: there is no local file {words[0]}; the job fails unless the image has it")
    if words[0] in ("true", "false") and words[1:]:
        say(f"Warning: the command is `{words[0]}`, which ignores the words after it; a switch takes no value")
    return None


def warn_of_late_options(arguments: tuple[str, ...]) -> None:
    """Warn if a script's `arguments` include an option of `submit`, as in `vcsched submit train.sh --gpus 8`.

    There is no warning if the same option was also given before the script.
    """
    ctx, words = click.get_current_context(), {each.partition("=")[0] for each in arguments if each.startswith("--")}
    for each in ctx.command.params:
        if ctx.get_parameter_source(each.name or "") is ParameterSource.DEFAULT:
            for option in words.intersection(each.opts):
                say(f"Warning: {option} goes to the script; if it is meant for `submit`, put it before the script")


def _is_absent(word: str, sent: tuple[str, ...]) -> bool:
    """Return whether the first word of a command looks like a local file that does not exist.

    A path that starts with a file or folder from --file (`sent`) does not count as absent.
    """
    path = PurePosixPath(word)
    if path.is_absolute() or not ("/" in word or path.suffix in _SUFFIXES) or os.path.lexists(word):
        return False
    return not any(path.parts[:1] == (Path(each).name,) for each in sent)


def _sent_with_directives(wanted: Obj) -> Script | None:
    """Return the script that a command such as `bash train.sh` or `python train.py` runs, if it is a Slurm script.

    The script must be sent with --file and have `#SBATCH` lines. Otherwise return None.
    """
    words = wanted["command"]
    at = next((at for at, word in enumerate(words) if at and not word.startswith("-")), 0)
    reads_input = any(flag == "-" or "s" in flag for flag in words[1:at])
    if reads_input or not _READS_INPUT.fullmatch(" ".join(words[:at])):
        return None
    path = posixpath.normpath(posixpath.join(wanted["workdir"] or files.FOLDER, words[at]))
    source = files.source_of(path, wanted["files"])
    if source is None or not has_directives(source):
        return None
    return Script(posixpath.relpath(path, files.FOLDER), _text(str(source)), words[:at])


def has_directives(path: Path) -> bool:
    """Return whether a local file is a script with an `#SBATCH` line."""
    with suppress(WrongUseError):
        return os.path.isfile(path) and "\n#SBATCH" in f"\n{_text(os.path.abspath(path))}"
    return False


def is_script(path: Path) -> bool:
    """Return whether a local file has the suffix or the first line of a script."""
    with suppress(OSError):
        if path.is_file():
            with path.open("rb") as file:
                return path.suffix in _SUFFIXES or file.read(2) == b"#!"
    return False


def _input_is_script() -> bool:
    """Return whether standard input is a file that starts with `#!`. Warn if it is another file or a pipe.

    The input is not consumed, because a `while read` loop around `submit` may be reading from it.
    """
    if sys.stdin is None or sys.stdin.isatty():
        return False
    with suppress(OSError):
        mode = os.fstat(number := sys.stdin.fileno()).st_mode
        if stat.S_ISREG(mode) and os.pread(number, 2, 0) == b"#!":
            return True
        if stat.S_ISREG(mode) or stat.S_ISFIFO(mode):
            say("Warning: the image's own command runs; to run standard input as a script, end the line with -")
    return False


def _read(name: str) -> Script:
    path, text = "stdin" if name == "-" else str(files.place_of(name)), _text(name)
    if not text.strip():
        raise WrongUseError(printable(f"{path}: the script is empty"))
    is_python = PurePosixPath(path).suffix == ".py"
    return Script(path, text, () if text.startswith("#!") else ("python3",) if is_python else ("sh",))


def _text(name: str) -> str:
    """Return a script with the line ends of Unix, which a shell requires."""
    try:
        text = reading.read_text(name, MOST_BYTES)
    except reading.TooLargeError:
        flaw = f"a script may have {MOST_BYTES >> 10} KiB; {files.USE_A_VOLUME}"
    except reading.UnreadableError as error:
        raise WrongUseError(printable(str(error))) from None
    else:
        if "\0" not in text:
            return text.replace("\r\n" if "\n" in text else "\r", "\n")
        flaw = "it is not text; send a program with --file"
    raise WrongUseError(printable(f"{reading.name_of(name)}: {flaw}"))
