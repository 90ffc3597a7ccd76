"""Warns about local files that a job's command or script refers to, but that the container will not have at that path.

Shell code is only split into words, not run. A path in a variable is therefore not checked, nor is any path after a
`cd`.
"""

import os
import posixpath
import re
import shlex
from collections.abc import Iterator, Sequence
from pathlib import Path

from vcsched.client.submit import files
from vcsched.client.submit.script import has_directives, is_script
from vcsched.client.submit.shell_code import code_in
from vcsched.client.submit.spec import JobSpec
from vcsched.runner.plan import FOLDER

_WORD = re.compile(r"""[^\s;&|<>()"'`=]+""")


def path_warnings(spec: JobSpec) -> Iterator[str]:
    """Yield a warning for each local file that a job's command or script names, but the container will not find."""
    script = spec.script
    codes = [code_in(word) for word in spec.command if " " in word] + ([script.code] if script else [])
    texts = [*(word for word in spec.command if " " not in word), *(t for code in codes for t in code.texts_before_cd)]
    parts = (word for text in texts for word in _WORD.findall(text))
    for word in dict.fromkeys([*spec.command, *parts]):
        if not script and word in spec.command and has_directives(Path(word)):
            command = shlex.quote(os.path.join(".", word) if "/" not in word else word)
            yield f"the #SBATCH lines of {word} are not read; to send and run it, write {command} as the command"
        elif word.startswith("/"):
            if _is_own(word) and not any(Path(word).is_relative_to(each.path) for each in spec.volumes):
                yield from _absolute_warning(word, spec.files)
        elif not (script and posixpath.normpath(word) == script.path):
            yield from _warning(word, spec.workdir, spec.files)


def _warning(word: str, workdir: str, sent: Sequence[str]) -> Iterator[str]:
    """Yield a warning if the relative path `word` names a local file that the container will not find at that path.

    - `workdir`: the container's working directory, or "" for the image's default.
    - `sent`: the values of --file.
    """
    if files.source_of(_joined(workdir, word), sent):
        return
    places = [_joined(FOLDER, word), *_places(word, sent)]
    for place in places:
        if source := files.source_of(place, sent):
            if source.is_file() or "/" in word.removeprefix("./"):  # a folder's bare name may be any argument
                yield f"{word} is looked for in {workdir}; for the one that is sent, write {shlex.quote(place)}"
            return
    is_among_sent = Path(workdir) == Path(FOLDER)
    if (is_among_sent or not workdir) and is_script(Path(word)):  # any other directory may have its own copy
        advice = f"{'' if is_among_sent else 'if the image lacks it, '}add --file {shlex.quote(word)}"
        if (place := _joined(FOLDER, str(files.place_of(word)))) != places[0]:
            advice += f", and write {shlex.quote(place)}"
        yield f"your local {word} is not sent; {advice}"


def _is_own(path: str) -> bool:
    """Return whether an absolute path is under the user's current or home directory.

    Any other path may refer to a file of the image.
    """
    folders = {os.getcwd(), os.path.expanduser("~")} - {"/"}
    return not Path(path).is_relative_to(FOLDER) and any(map(Path(path).is_relative_to, folders))


def _absolute_warning(word: str, sent: Sequence[str]) -> Iterator[str]:
    if place := next((each for each in _places(word, sent) if files.source_of(each, sent)), ""):
        yield f"{word} is a path on this computer; for the one that is sent, write {shlex.quote(place)}"
    elif is_script(Path(word)):
        place = shlex.quote(_joined(FOLDER, str(files.place_of(word))))
        yield f"your local {word} is not sent; if the image lacks it, add --file {shlex.quote(word)}, and write {place}"


def _places(word: str, sent: Sequence[str]) -> list[str]:
    """Return the paths in the container to which --file sends the local path `word`.

    `sent` has the values of --file. There is one path for each value that is `word` itself or a folder above it.
    """
    return [
        _joined(FOLDER, str(files.place_of(name)), os.path.relpath(word, name))
        for name in sent
        if word and Path(os.path.abspath(word)).is_relative_to(os.path.abspath(name))
    ]


def _joined(*parts: str) -> str:
    return posixpath.normpath(posixpath.join(*parts))
