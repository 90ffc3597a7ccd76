"""Reading the manifests and configurations that users name on the command line."""

import json
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

import yaml

from vcsched import reading
from vcsched.client.errors import InvalidError
from vcsched.conf import go_yaml
from vcsched.kube import yaml_text
from vcsched.kube.printable import printable

CHART_CONFIGURATION = "scheduler_config_override"
"""The key below `custom` that holds scheduler.conf, in the values of Volcano's chart and of vcsched's."""

_HOLDERS = re.compile("ConfigMap|custom|partitions")
_MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
_NO_SPACE = re.compile(r"\S")


def manifests(names: Iterable[str], *, recursive: bool = False) -> str:
    """Return files, directories and standard input as one YAML stream. Raises `InvalidError`."""
    texts = [_as_yaml(reading.name_of(file), read_text(file)) for name in names for file in _files(name, recursive)]
    return "\n---\n".join(texts) or "\n"


def read_configuration(file: Path | str) -> str:
    """Return the scheduler configuration in a plain file, a ConfigMap or chart values, which may be nested.
    Raises `InvalidError` or `InputError`."""
    from vcsched.cli.migrate.nested_values import unwrapped  # that package imports this module

    name = reading.name_of(file)
    text = _configuration_in(unwrapped(read_text(file), name), name)
    try:
        go_yaml.check_limits(text)
    except go_yaml.YamlError as error:
        raise InvalidError(printable(f"{name}:{error.line}:{error.column}: {error}")) from None
    return text


def _configuration_in(text: str, name: str) -> str:
    """Return the scheduler.conf in a ConfigMap or in chart values; any other text is returned as it is.

    If the configuration is a YAML literal block, its line and column numbers are preserved, so that error messages
    point to the right place in the manifest.
    """
    if not _HOLDERS.search(text):
        return text
    try:
        yaml_text.check(text)
        documents = [_fields(node) for node in yaml.compose_all(text, yaml.CSafeLoader)]
    except yaml.YAMLError, ValueError:
        return text  # the reader of configurations says what is wrong
    node = _in_config_map(documents, name) or _in_values(documents, name)
    if node is None:
        return text
    start, block = node.start_mark, text[node.start_mark.index : node.end_mark.index]
    if not isinstance(node, yaml.ScalarNode):
        return "\n" * start.line + " " * start.column + block
    return "\n" * (start.line + 1) + re.sub(r"^.*?(\r\n?|\n)", "", block) if node.style == "|" else str(node.value)


def _in_config_map(documents: list[dict[str, yaml.Node]], name: str) -> yaml.Node | None:
    lists = [each["items"] for each in documents if isinstance(each.get("items"), yaml.SequenceNode)]
    documents = documents + [_fields(item) for items in lists for item in items.value]
    maps = [each for each in documents if "kind" in each and each["kind"].value == "ConfigMap"]
    if not maps:
        return None
    data = [item for each in maps for item in _fields(each.get("data")).items() if isinstance(item[1].value, str)]
    found = [node for key, node in data if key.endswith("scheduler.conf")]
    found = found or [node for _, node in data if "actions:" in node.value]
    if len(found) != 1:
        raise InvalidError(f"{name}: this is a ConfigMap, with {len(found)} keys like *scheduler.conf; it needs one")
    return found[0]


def _in_values(documents: list[dict[str, yaml.Node]], name: str) -> yaml.Node | None:
    values = {key: node for each in documents for key, node in each.items()}
    if "actions" in values or "tiers" in values:
        return None
    if "yunikornDefaults" in values or "partitions" in values:
        raise InvalidError(f"{name}: this configures YuniKorn; `vcsched migrate -f` translates it")
    if "custom" not in values:
        return None
    node = _fields(values["custom"]).get(CHART_CONFIGURATION)
    if node is None or not node.value or node.tag.endswith(":null"):
        raise InvalidError(f"{name}: these chart values set no custom.{CHART_CONFIGURATION}; give a scheduler.conf")
    return node


def _fields(node: yaml.Node | None) -> dict[str, yaml.Node]:
    pairs = node.value if isinstance(node, yaml.MappingNode) else ()
    return {key.value: value for key, value in pairs if isinstance(key.value, str)}


def _files(name: str, recursive: bool) -> Iterator[str]:
    if name.startswith(("http://", "https://")):
        raise InvalidError(f"{name}: URLs are not fetched; pipe the manifest into -f -")
    if "," in name and not Path(name).exists():
        for part in name.split(","):
            yield from _files(part, recursive)
    elif name != "-" and Path(name).is_dir():
        paths = sorted(Path(name).glob("**/*" if recursive else "*"))
        if not (files := [str(path) for path in paths if path.suffix in _MANIFEST_SUFFIXES and path.is_file()]):
            raise InvalidError(f"{name}: it has no file that ends with {', '.join(_MANIFEST_SUFFIXES)}")
        yield from files
    else:
        yield name


def read_text(file: Path | str, most_bytes: int | None = None) -> str:
    """Return the text of a file that the user has named, using `reading.read_text`.

    Raises `InvalidError` if the file cannot be read or is larger than `most_bytes`. The default is the size limit for
    a manifest.
    """
    try:
        return reading.read_text(file, most_bytes or reading.MOST_BYTES)
    except reading.UnreadableError as error:
        raise InvalidError(printable(str(error))) from None


def _as_yaml(name: str, text: str) -> str:
    """Return the text of a file as YAML.

    The syntax is checked here, so that an error can name the file and the line.
    """
    try:
        if documents := _json_stream(text):
            text = "\n---\n".join(json.dumps(document, ensure_ascii=False) for document in documents)
        yaml_text.check(text)
    except (yaml.YAMLError, RecursionError, ValueError) as error:
        raise InvalidError(printable(f"{name}: {yaml_text.sentence(error)}")) from None
    return text


def _json_stream(text: str) -> list[object]:
    """Return the objects of a stream of JSON objects, or an empty list if `text` is something else.

    JSON with tabs or with several objects is not valid YAML, so it needs its own parser.
    """
    documents, decoder, at = [], json.JSONDecoder(), 0
    while text.startswith("{", at := _after_space(text, at)):
        try:
            document, at = decoder.raw_decode(text, at)
        except ValueError, RecursionError:
            return []
        documents.append(document)
    return documents if at == len(text) else []


def _after_space(text: str, at: int) -> int:
    return found.start() if (found := _NO_SPACE.search(text, at)) else len(text)
