"""Finds the plugins that a configuration loses through a forgotten dash, a wrong indentation or a stray `---`.

Such a text is valid YAML, and Volcano reads it without those plugins. Pods would then be bound without the plugins'
filters and limits, so vcsched refuses the text. A repeated or misplaced key is still accepted if no plugin is lost.
"""

from collections.abc import Collection, Iterator
from contextlib import suppress
from typing import Any

import yaml

from vcsched.conf import go_yaml
from vcsched.conf.findings import Finding

_LISTS = ("tiers", "plugins")
_MOST_NAMED = 5
_REMEDIES = {
    "tiers": "put all tiers into one list, under a key without indentation",
    "plugins": 'begin each tier with "- plugins:", directly under tiers',
    "name": 'begin each plugin with "- name:", under the plugins of a tier',
}


def in_map(
    node: yaml.Node | None, own_key: str, listed: Collection[str], known: Collection[str] | None
) -> Iterator[Finding]:
    """Yield a fatal `Finding` for each repeated or misplaced key of a YAML map that would silently drop a plugin.

    For example, a forgotten dash puts two `name` keys into one map, and only the last one counts.

    - `own_key`: the key that belongs in this map: `tiers`, `plugins` or `name`. It is "" for the entry of an action.
    - `listed`: the plugins that were read from the tiers, and so are not lost.
    - `known`: the plugins that exist.
    """
    if not isinstance(node, yaml.MappingNode):
        return
    pairs = [(key, value) for key, value in node.value if isinstance(key.value, str) and key.value in _REMEDIES]
    last = next((key for key, _ in reversed(pairs) if key.value == own_key), None)
    for key, value in pairs:
        if key is last or (key.value == "name" and not own_key):
            continue
        lost = [name for name in dict.fromkeys(_names(key.value, value)) if name not in listed]
        if last is not None and key.value == own_key:
            at, cause = last, f'"{own_key}" repeats the key in line {go_yaml.place(key)[0]}'
        else:
            at, cause = key, f'"{key.value}" does not belong at this level'
            if key.value == "name" and last is not None:  # it may be a label of a tier or of the file
                lost = [name for name in lost if name in (known or ())]
        if lost:
            yield _refusal(go_yaml.place(at), cause, lost, _REMEDIES[key.value])


def in_later_documents(text: str, listed: Collection[str], known: Collection[str] | None) -> Iterator[Finding]:
    """Yield a fatal `Finding` if plugins are named after a line `---`, since only the first YAML document is read.

    Plugins that the first document also has (`listed`) do not count.
    """
    starts: list[Any] = []
    names: list[str] = []
    before = ""
    with suppress(yaml.YAMLError, UnicodeError):
        for event in yaml.parse(text, yaml.CSafeLoader):
            if isinstance(event, yaml.DocumentStartEvent):
                starts.append(event)
            value = event.value if isinstance(event, yaml.ScalarEvent) else ""
            if len(starts) > 1 and before == "name" and value:
                names.append(value)
            before = value
    if lost := [name for name in dict.fromkeys(names) if name not in listed and (known is None or name in known)]:
        yield _refusal(go_yaml.place(starts[1]), '"---" ends the configuration', lost, "remove that line")


def _refusal(at: tuple[int, int], cause: str, lost: list[str], remedy: str) -> Finding:
    names = ", ".join(lost[:_MOST_NAMED]) + ", ..." * (len(lost) > _MOST_NAMED)
    message = f"{cause}, so plugin{'s' * (len(lost) > 1)} {names} would be lost; {remedy}"
    return Finding(*at, "error", message, refuses=True)


def _names(key: str, value: yaml.Node) -> Iterator[str]:
    """Yield the plugin names in `value`, the YAML node under the key `name`, `plugins` or `tiers`."""
    if key == "name" and isinstance(value, yaml.ScalarNode) and (name := go_yaml.text_of(value)):
        yield name
    elif key in _LISTS and isinstance(value, yaml.SequenceNode):
        for item in value.value:
            for inner, node in go_yaml.pairs(item) if isinstance(item, yaml.MappingNode) else ():
                yield from _names(inner.value, node) if isinstance(inner.value, str) else ()
