"""Finds the Helm values for Volcano's or YuniKorn's chart inside another document.

That document may be a parent chart's values, or an object such as a HelmRelease or an Argo CD Application.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any, NamedTuple

import yaml

from vcsched.cli.migrate.model import InputError, Obj
from vcsched.cli.migrate.volcano_chart import is_custom
from vcsched.cli.text.user_files import CHART_CONFIGURATION
from vcsched.kube import yaml_text

_INSTALLERS = ("HelmRelease", "HelmChart", "Application", "ApplicationSet")
_HOLDERS = (None, *_INSTALLERS, "Kustomization", "ConfigMap", "List")  # a file of values has no kind
_AS_TEXT = ("values", "valuesContent", "values.yaml")
_YUNIKORN = "yunikornDefaults"


class Nested(NamedTuple):
    """The values of a chart, and the keys and indexes that lead to them."""

    path: tuple[Any, ...]
    values: Obj

    @property
    def place(self) -> str:
        return _place(self.path)


def find(document: Any, where: str) -> list[Nested]:
    """Return the Helm values for Volcano or YuniKorn that are nested in a YAML document. Raises `InputError`.

    Values at the document's top level are not included. `where` names the document in error messages.
    """
    if not isinstance(document, dict) or document.get("kind") not in _HOLDERS:
        return []
    return [each for each in _search(document, (), where, _AS_TEXT) if each.path]


def unwrapped(text: str, where: str) -> str:
    """Return the chart values that are nested in a YAML text, or the whole text if none are nested.

    Raises `InputError` if it is unclear which values are meant.
    """
    try:
        documents = [each for each in yaml_text.documents(text) if isinstance(each, dict)]
    except yaml.YAMLError, ValueError:
        return text  # the reader of configurations says what is wrong
    if any("actions" in each or "tiers" in each for each in documents):
        return text
    found = [each for document in documents for each in find(document, where)]
    configured = [each for each in found if _YUNIKORN in each.values or each.values["custom"].get(CHART_CONFIGURATION)]
    if len(configured) > 1:
        raise InputError(
            f"{where}: {configured[0].place} and {configured[1].place} both hold a configuration; give one"
        )
    if configured:
        return _in_place(text, configured[0]) or yaml.safe_dump(configured[0].values, sort_keys=False)
    kinds = [each.get("kind") for each in documents]
    if (found or any(kind in _INSTALLERS for kind in kinds)) and "ConfigMap" not in kinds:
        raise InputError(f"{where}: these chart values set no custom.{CHART_CONFIGURATION}; give the file that does")
    return text


def _place(path: tuple[Any, ...]) -> str:
    return ".".join(map(str, path))


def _search(value: Any, path: tuple[Any, ...], where: str, as_text: tuple[str, ...]) -> Iterator[Nested]:
    if isinstance(value, dict) and (_YUNIKORN in value or is_custom(value.get("custom"))):
        yield Nested(path, value)
    elif isinstance(value, dict | list):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            if key != "status":  # Argo CD repeats the values there
                yield from _search(inner, (*path, key), where, as_text)
    elif isinstance(value, str) and path[-1] in as_text:
        try:
            for document in yaml_text.documents(value):
                yield from _search(document, path, where, ())
        except (yaml.YAMLError, ValueError) as error:
            if CHART_CONFIGURATION in value or _YUNIKORN in value:  # other charts' values may be templates
                raise InputError(f"{where}: {_place(path)}: not YAML: {' '.join(str(error).split())}") from None


def _in_place(text: str, nested: Nested) -> str:
    """Cut nested chart values out of `text`, and pad them so that they keep their line and column numbers.

    Error messages then point to the right place in the file. Return "" if the values cannot be cut out, for example
    because they use a YAML alias of something outside them.
    """
    for node in yaml.compose_all(text, yaml.CSafeLoader):
        with suppress(LookupError, TypeError, AttributeError, yaml.YAMLError):
            for step in nested.path:
                is_map = isinstance(node, yaml.MappingNode)
                node = ({key.value: inner for key, inner in node.value} if is_map else node.value)[step]
            start, block = node.start_mark, text[node.start_mark.index : node.end_mark.index]
            cut = "\n" * start.line + " " * start.column + re.sub(r"^\|[^\r\n]*", "", block)
            if list(yaml_text.documents(cut)) == [nested.values]:
                return cut
    return ""
