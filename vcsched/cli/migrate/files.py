"""Reads objects from manifests: YAML or JSON, several documents or a List, in files, folders or standard input."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import yaml

from vcsched.cli.migrate import nested_values
from vcsched.cli.migrate.model import InputError, Obj, Source
from vcsched.cli.text.user_files import read_text
from vcsched.kube import yaml_text

SUFFIXES = (".yaml", ".yml", ".json", ".conf")
_NAMED = ("Queue", "Cohort", "PriorityClass")  # kinds that are translated, and so need a name


def read(paths: Iterable[Path]) -> list[Source]:
    """Return the objects in all these paths.

    If two objects have the same name, the later one counts, as with `kubectl apply`.
    """
    found = {}
    for path in paths:
        for file in sorted(each for each in path.rglob("*") if each.suffix in SUFFIXES) if path.is_dir() else [path]:
            text = read_text(str(file)).replace("\r\n", "\n")
            for document in documents(text, str(file)):
                found.update({source[:4]: source for source in _sources(document, file, text)})
    return list(found.values())


def source_of(obj: Obj) -> Source:
    """Wrap a Kubernetes object."""
    bare = Source("", "", "", "", obj)
    group = str(obj.get("apiVersion", "")).rpartition("/")[0]
    name = bare.at("metadata", "name") or bare.at("metadata", "generateName") or ""
    return Source(group, str(obj.get("kind")), str(bare.at("metadata", "namespace") or ""), str(name), obj)


def documents(text: str, where: str) -> Iterator[Any]:
    """Yield the documents of a YAML text that are not empty. Raises `InputError`."""
    try:
        yield from yaml_text.documents(text)
    except (yaml.YAMLError, ValueError) as error:
        raise InputError(f"{where}: {yaml_text.sentence(error)}") from None


def _sources(document: Any, file: Path, text: str) -> Iterator[Source]:
    if isinstance(document, dict) and str(document.get("kind")).endswith("List"):
        document = document.get("items") or []
    for nested in nested_values.find(document, str(file)):
        holder = f"{source_of(document)}, " if "metadata" in document else ""
        yield Source("", "file", "", f"{file} ({holder}{nested.place})", nested.values)
    if isinstance(document, list):
        for item in document:
            yield from _sources(item, file, text)
    elif isinstance(document, dict) and "metadata" in document:
        if not (document.get("kind") and document.get("apiVersion")):
            raise InputError(f"{file}: the object {source_of(document).name!r} needs both apiVersion and kind")
        source = source_of(document)
        if source.name:
            yield source
        elif source.kind.endswith(_NAMED):
            raise InputError(f"{file}: a {source.kind} has no metadata.name")
    elif isinstance(document, dict) and str(document.get("kind")).endswith(_NAMED):
        raise InputError(f"{file}: a {document['kind']} has no metadata.name")
    elif isinstance(document, dict):
        yield Source("", "file", "", str(file), document | {"text": text})
