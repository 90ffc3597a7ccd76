"""Finds the local script of `submit`: in --script, as the first word of the command, or on standard input."""

import os
import posixpath
import re
import stat
import sys
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path, PurePosixPath

from vcsched import reading
from vcsched.client.errors import InvalidError, UsageError
from vcsched.client.notes import say
from vcsched.client.submit import files
from vcsched.client.submit.shell_code import Code, code_in
from vcsched.kube.printable import printable
from vcsched.runner.plan import FOLDER

MOST_BYTES = 100 << 10
"""The size limit of a script.

The script is one variable of the container, and Linux limits each to 128 KiB.
"""
_SUFFIXES = (".sh", ".bash", ".py", ".slurm", ".sbatch")
_READS_INPUT = re.compile(r"(\S*/)?((ba|da|a|z|k)?sh( -[elsuvx]+)*|python[0-9.]*( -[uBO]+)*)( -)?")


@dataclass(frozen=True)
class Script:
    """A local script that is sent with a job.

    - `path`: the script's path in the container, relative to `FOLDER`.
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
    def has_directives(self) -> bool:
        return "\n#SBATCH" in f"\n{self.text}"

    @cached_property
    def code(self) -> Code:
        """What the script uses, if a shell runs it."""
        return code_in(self.text * self.is_shell)

    def names(self, *programs: str) -> bool:
        """Return whether the script may call one of some programs, also as in `LAUNCHER=srun`."""
        pattern = re.compile(rf"(?<![\w.-])({'|'.join(programs)})(?![\w.-])")
        return any(map(pattern.search, self.code.texts))


def take_script(
    words: tuple[str, ...], named: str, sent: tuple[str, ...], workdir: str, *, may_read_input: bool
) -> tuple[Script | None, tuple[str, ...]]:
    """Read the local script that a command runs. Return it, or None, and the rest of the command.

    `named` is the value of --script, and `sent` has those of --file. Raises `InvalidError`.
    """
    if "-" in (named, *words[:1]) and not may_read_input:
        raise UsageError("the client reads no script from standard input; name a file")
    if named:
        return _read(named), words
    if not words:
        return _read("-") if may_read_input and _input_is_script() else None, words
    if words[0] == "-" or is_script(Path(words[0])):
        return replace(_read(words[0]), word="" if words[0] == "-" or sent else words[0]), words[1:]
    has_input = may_read_input and sys.stdin and not sys.stdin.isatty()
    if has_input and _READS_INPUT.fullmatch(" ".join(words)) and (text := _text("-")):
        flags = (word.replace("s", "") for word in words[1:])  # -s and - would make it read the pod's input
        return Script("stdin", text, (words[0], *(flag for flag in flags if flag != "-"))), ()
    if script := _sent_with_directives(words, sent, workdir):
        return script, words[len(script.interpreter) + 1 :]
    if not workdir and _is_absent(words[0], sent):
        say(f"Warning: there is no local file {words[0]}; the job fails unless the image has it")
    if words[0] in ("true", "false") and words[1:]:
        say(f"Warning: the command is `{words[0]}`, which ignores the words after it; a switch takes no value")
    return None, words


def _is_absent(word: str, sent: tuple[str, ...]) -> bool:
    """Return whether the first word of a command looks like a local file that does not exist.

    A path that starts with a file or folder from --file (`sent`) does not count as absent.
    """
    path = PurePosixPath(word)
    if path.is_absolute() or not ("/" in word or path.suffix in _SUFFIXES) or os.path.lexists(word):
        return False
    return not any(path.parts[:1] == (Path(each).name,) for each in sent)


def _sent_with_directives(words: tuple[str, ...], sent: tuple[str, ...], workdir: str) -> Script | None:
    """Return the script that a command such as `bash train.sh` or `python train.py` runs, if it is a Slurm script.

    The script must be sent with --file and have `#SBATCH` lines. Otherwise return None.
    """
    at = next((at for at, word in enumerate(words) if at and not word.startswith("-")), 0)
    reads_input = any(flag == "-" or "s" in flag for flag in words[1:at])
    if reads_input or not _READS_INPUT.fullmatch(" ".join(words[:at])):
        return None
    path = posixpath.normpath(posixpath.join(workdir or FOLDER, words[at]))
    source = files.source_of(path, sent)
    if source is None or not has_directives(source):
        return None
    return Script(posixpath.relpath(path, FOLDER), _text(str(source)), words[:at])


def has_directives(path: Path) -> bool:
    """Return whether a local file is a script with an `#SBATCH` line."""
    with suppress(InvalidError):
        return os.path.isfile(path) and Script("", _text(os.path.abspath(path))).has_directives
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
        raise InvalidError(printable(f"{path}: the script is empty"))
    is_python = PurePosixPath(path).suffix == ".py"
    return Script(path, text, () if text.startswith("#!") else ("python3",) if is_python else ("sh",))


def _text(name: str) -> str:
    """Return a script with the line ends of Unix, which a shell requires."""
    try:
        text = reading.read_text(name, MOST_BYTES)
    except reading.TooLargeError:
        flaw = f"a script may have {MOST_BYTES >> 10} KiB; {files.USE_A_VOLUME}"
    except reading.UnreadableError as error:
        raise InvalidError(printable(str(error))) from None
    else:
        if "\0" not in text:
            return text.replace("\r\n" if "\n" in text else "\r", "\n")
        flaw = "it is not text; send a program with --file"
    raise InvalidError(printable(f"{reading.name_of(name)}: {flaw}"))
