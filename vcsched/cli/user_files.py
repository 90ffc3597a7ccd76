"""Reading the manifests and configurations that users name on the command line."""

from __future__ import annotations

import codecs
import json
from collections.abc import Iterable, Iterator
from pathlib import Path

import click
import yaml

from vcsched.cli.asking import WrongUseError

_MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")


def decoded(data: bytes) -> str:
    """Decode UTF-8, or UTF-16 with a byte order mark, as kubectl does. Raises `UnicodeDecodeError`."""
    return data.decode("utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig")


def manifests(names: Iterable[str], *, recursive: bool = False) -> str:
    """Return files, directories and standard input as one YAML stream. Raises `WrongUseError`."""
    texts = [_as_yaml(file, _text(file)) for name in names for file in _files(name, recursive)]
    return "\n---\n".join(texts) or "\n"


def read_configuration(path: Path) -> str:
    """Return the scheduler configuration in a file, which may be a ConfigMap. Raises `WrongUseError`."""
    return configuration_in(_text(str(path)), str(path))


def configuration_in(text: str, name: str) -> str:
    """Return the scheduler.conf of the ConfigMap in a manifest; any other text is returned as it is.

    A literal block keeps its lines and columns, so that findings point into the manifest.
    """
    if "ConfigMap" not in text:
        return text
    try:
        documents = [_fields(node) for node in yaml.compose_all(text, yaml.SafeLoader)]
    except (yaml.YAMLError, RecursionError, ValueError):
        return text  # the reader of configurations says what is wrong
    lists = [each["items"] for each in documents if isinstance(each.get("items"), yaml.SequenceNode)]
    documents += [_fields(item) for items in lists for item in items.value]
    maps = [each for each in documents if "kind" in each and each["kind"].value == "ConfigMap"]
    if not maps:
        return text
    data = [item for each in maps for item in _fields(each.get("data")).items() if isinstance(item[1].value, str)]
    found = [node for key, node in data if key.endswith("scheduler.conf")]
    found = found or [node for _, node in data if "actions:" in node.value]
    if len(found) != 1:
        raise WrongUseError(f"{name}: this is a ConfigMap, with {len(found)} keys like *scheduler.conf; it needs one")
    node = found[0]
    if getattr(node, "style", "") != "|":
        return str(node.value)
    block = text[node.start_mark.index : node.end_mark.index].partition("\n")[2]
    return "\n" * (node.start_mark.line + 1) + block


def _fields(node: yaml.Node | None) -> dict[str, yaml.Node]:
    pairs = node.value if isinstance(node, yaml.MappingNode) else ()
    return {key.value: value for key, value in pairs if isinstance(key.value, str)}


def _files(name: str, recursive: bool) -> Iterator[str]:
    if name.startswith(("http://", "https://")):
        raise WrongUseError(f"{name}: URLs are not fetched; pipe the manifest into -f -")
    if "," in name and not Path(name).exists():
        for part in name.split(","):
            yield from _files(part, recursive)
    elif name != "-" and Path(name).is_dir():
        paths = sorted(Path(name).glob("**/*" if recursive else "*"))
        if not (files := [str(path) for path in paths if path.suffix in _MANIFEST_SUFFIXES and path.is_file()]):
            raise WrongUseError(f"{name}: it has no file that ends with {', '.join(_MANIFEST_SUFFIXES)}")
        yield from files
    else:
        yield name


def _text(name: str) -> str:
    try:
        with click.open_file(name, "rb") as file:
            return decoded(file.read())
    except OSError as error:
        raise WrongUseError(f"{name}: {error.strerror}") from None
    except UnicodeDecodeError as error:
        raise WrongUseError(f"{name} is not UTF-8 or UTF-16 text: {error}") from None


def _as_yaml(name: str, text: str) -> str:
    """Return a file as YAML. Its syntax is checked here, where an error can name the file and its line."""
    try:
        if documents := _json_stream(text):
            return "\n---\n".join(json.dumps(document, ensure_ascii=False) for document in documents)
        for _ in yaml.parse(text, yaml.SafeLoader):
            pass
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        raise WrongUseError(f"{name}:{line}: not YAML: {error.problem}") from None
    except (yaml.YAMLError, RecursionError, ValueError) as error:
        raise WrongUseError(f"{name}: not YAML: {' '.join(str(error).split())}") from None
    return text


def _json_stream(text: str) -> list[object]:
    """Return the objects of a JSON stream, or none. With tabs or several objects it is not YAML."""
    documents, rest = [], text.strip()
    while rest.startswith("{"):
        try:
            document, end = json.JSONDecoder().raw_decode(rest)
        except ValueError:
            return []
        documents.append(document)
        rest = rest[end:].lstrip()
    return [] if rest else documents
