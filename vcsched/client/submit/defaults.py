"""The options that a project or a team has stated once for all its jobs."""

import posixpath
import shlex
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from difflib import get_close_matches
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from vcsched import reading
from vcsched.client.errors import InvalidError
from vcsched.client.notes import say
from vcsched.client.submit.options import OPTIONS, value_of
from vcsched.client.submit.spec import JobSpec, Mount
from vcsched.kube import keys
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, mapping

FILE = ".vcsched.yaml"
MOST_BYTES = 64 << 10
_OF_ONE_JOB = ("name", "namespace", "file", "pods", "array", "gpus", "rack", "after", "signal", "directive")
NAMES = tuple(name for name, option in OPTIONS.items() if option.read and name not in _OF_ONE_JOB)
"""The options that can have a default."""


class Defaults(NamedTuple):
    """The texts of some options, and where they are stated."""

    source: str
    options: dict[str, list[str]]


def parsed(text: str, source: str) -> Defaults:
    """Read and check defaults, a YAML mapping from the names of options to their values. Raises `InvalidError`."""
    try:
        stated = yaml.load(text, yaml.BaseLoader) or {}  # all values stay text, also 01:30:00 and no
        if not isinstance(stated, dict):
            raise ValueError("write one option on each line, such as `image: pytorch/pytorch`")
        written = yaml.compose(text, yaml.BaseLoader)  # it has a repeated key twice
        options = [_option(key.value, stated[key.value]) for key, _ in written.value] if stated and written else []
        if twice := [name for name, count in Counter(name for name, _ in options).items() if count > 1]:
            raise ValueError(f"{twice[0]} is there twice; write it once, with a list for several values")
        return Defaults(source, dict(options))
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        said = " ".join(str(error).replace('in "<unicode string>",', "in").split())
        raise InvalidError(printable(f"{source}: {said}")) from None


def _option(name: str, value: Any) -> tuple[str, list[str]]:
    name = name.removeprefix("--").replace("_", "-")
    if name not in NAMES and (name := name.removesuffix("s") if name[:-1] in NAMES else name) not in NAMES:
        if name in OPTIONS:
            raise ValueError(f"{name} can have no default; remove it")
        close = get_close_matches(name, NAMES, 1)
        raise ValueError(f"there is no option {name}; " + (f"did you mean {close[0]}?" if close else "remove it"))
    pairs = list(value.items()) if isinstance(value, dict) else []
    texts = [f"{key}={each}" for key, each in pairs] if pairs else value if isinstance(value, list) else [value]
    if not texts or not all(isinstance(each, str) for each in (*texts, *(each for _, each in pairs))) or "" in texts:
        raise ValueError(f"{name} needs a value, or a list of values")
    try:
        is_repeatable = isinstance(value_of(name, texts), dict | tuple) and name != "run-as"
    except ValueError as error:
        raise ValueError(f"{name}: {error}") from None
    if not (is_repeatable or isinstance(value, str)):
        raise ValueError(f"{name} takes one value")
    return name, texts


def read(name: str) -> str:
    """Return the text of a file of defaults. Raises `InvalidError`."""
    try:
        return reading.read_text(name, MOST_BYTES)
    except reading.UnreadableError as error:
        raise InvalidError(printable(str(error))) from None


def found(namespace: Obj) -> list[Defaults]:
    """Return the defaults of the project in the current directory, and then those of a Namespace object."""
    layers = [parsed(read(str(path)), str(path.relative_to(Path.cwd(), walk_up=True))) for path in _project_file()]
    if text := mapping(namespace, "metadata.annotations").get(keys.SUBMIT_DEFAULTS):
        layers.append(parsed(text, f"namespace {namespace['metadata']['name']}"))
    return layers


def _project_file() -> list[Path]:
    """Return the nearest file of defaults, up to the top of the git repository. Above that, it may be anybody's."""
    folders = [Path.cwd(), *Path.cwd().parents]
    top = next((at for at, folder in enumerate(folders) if (folder / ".git").exists()), 0)
    return [folder / FILE for folder in folders[: top + 1] if (folder / FILE).exists()][:1]


def skipped_directives(layers: Sequence[Defaults]) -> tuple[str, ...]:
    return tuple(value_of("skip-directive", [each for one in layers for each in one.options.get("skip-directive", ())]))


def applied(spec: JobSpec, layers: Sequence[Defaults]) -> JobSpec:
    """Fill in what a job leaves open, and say which defaults it has got. An earlier layer wins."""
    for layer in layers:
        taken = []
        for name, text in _entries(layer):
            if (changed := _with(spec, name, text)) is not spec:
                spec = changed
                taken.append(f"--{name} {shlex.quote(text.partition('=')[0] if name == 'env' else text)}")
        if taken:
            say(f"from {layer.source}: {' '.join(taken)}")
    return spec


def _entries(layer: Defaults) -> Iterator[tuple[str, str]]:
    return ((name, text) for name, texts in layer.options.items() for text in texts)


def _with(spec: JobSpec, name: str, text: str) -> JobSpec:
    """Return a job with one more default, or the same job if the default does not apply to it."""
    field = OPTIONS[name].field
    own, value = getattr(spec, field), value_of(name, [text])
    if isinstance(own, Mapping):
        return spec if value.keys() <= own.keys() else spec.stating(**{field: {**value, **own}})
    if field in ("volumes", "secrets"):
        taken = {_place(each) for each in (*spec.volumes, *spec.secrets)}
        return spec if _place(value[0]) in taken else spec.stating(**{field: (*own, *value)})
    if field == "pull_secrets":
        return replace(spec, pull_secrets=(*own, *value))
    is_idle = {"gpu_type": not spec.gpus, "workdir": bool(spec.files), "skipped_directives": True}.get(field)
    return spec if is_idle or field in spec.stated else spec.stating(**{field: value})


def _place(mount: Mount) -> str:
    return posixpath.normpath(mount.path) if mount.path else mount.name
