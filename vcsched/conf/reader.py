"""Parses scheduler.conf into a frozen `Configuration` (spec 02 §6, spec 03 §4).

For an invalid text, `parse` raises `ConfigurationError`, which lists every problem with its position. The grammar is
Volcano's: a wrong type or an unknown action makes the whole text invalid, and unknown keys are ignored.

vcsched differs from Volcano in these ways:

- `Configuration.findings` lists everything that Volcano would ignore silently.
- An unknown plugin makes the text invalid. With the switch `unknownPlugins: skip` it is skipped, as in Volcano.
- A typing error that would lose a plugin makes the text invalid.
- The key `compatibility` is new (see `compat`).

`loader` decides which text is in force, and what happens to an invalid text.
"""

from collections.abc import Collection, Iterator, Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, Any

import yaml

from vcsched.conf import compat, go_yaml, lost_plugins, switches
from vcsched.conf.advice import advise
from vcsched.conf.arguments import Arguments
from vcsched.conf.compat import Compatibility
from vcsched.conf.configuration import Configuration, PluginEntry, Tier
from vcsched.conf.findings import ConfigurationError, Finding, Severity, did_you_mean

if TYPE_CHECKING:
    from vcsched.conf.configuration import Place

MOST_ACTIONS = 64
MOST_ITEMS = 256  # of tiers, of the plugins of a tier, of configurations
MOST_KEYS = 1_024  # of a map

_TOP = ("actions", "tiers", "configurations", "metrics", "compatibility")
_PLUGIN = ("name", "arguments", *switches.DEFAULTS, *switches.SILENT)
_PASSED_OVER = ("; ignored", "; it is skipped")


def parse(
    text: str,
    known_actions: Collection[str] | None = None,
    known_plugins: Collection[str] | None = None,
) -> Configuration:
    """Parse a configuration text. If `known_actions` or `known_plugins` is None, every such name is accepted. Raises
    `ConfigurationError`.
    """
    reader = _Reader()
    try:
        configuration = reader.read(text, known_actions, known_plugins)
    except go_yaml.YamlError as error:
        reader.add(error.line, error.column, "error", str(error), refuses=True)
        configuration = Configuration(())
    findings = [*reader.findings, *advise(configuration, known_actions, known_plugins)]
    refused = {finding[:2] for finding in findings if finding.refuses}  # what refuses the text is not also passed over
    findings = [each for each in findings if not (each[:2] in refused and each.message.endswith(_PASSED_OVER))]
    findings.sort(key=lambda finding: finding[:2])
    if configuration.compatibility.unknown_plugins == "skip":  # then a file that is refused does not end the process
        findings = [finding._replace(unknown=False) for finding in findings]
    if any(finding.refuses for finding in findings):
        raise ConfigurationError(findings)
    return Configuration(
        configuration.actions,
        tuple(Tier(tuple(t)) for t in _without_repetition(configuration.tiers)),
        # Actions read their arguments in every session. Wrong values are among the findings, and reported once.
        {name: arguments.reported_to(lambda *_: None) for name, arguments in configuration.configurations.items()},
        configuration.metrics,
        configuration.compatibility,
        text,
        tuple(findings),
        configuration.places,
    )


def _without_repetition(tiers: tuple[Tier, ...]) -> Iterator[list[PluginEntry]]:
    seen: set[str] = set()
    for tier in tiers:
        kept = []
        for entry in tier.plugins:
            if entry.name not in seen:
                kept.append(entry)
            seen.add(entry.name)
        yield kept


class _Reader:
    """Builds a `Configuration` from the YAML nodes of scheduler.conf, and collects problems in `findings`."""

    def __init__(self) -> None:
        self.findings: list[Finding] = []
        self._maps: list[tuple[yaml.Node | None, str]] = []  # each with its key that leads to plugins

    def add(self, line: int, column: int, severity: Severity, message: str, *, refuses: bool = False) -> None:
        self.findings.append(Finding(line, column, severity, message, refuses))

    def refuse(self, node: yaml.Node, message: str) -> None:
        self.add(*go_yaml.place(node), "error", message, refuses=True)

    def read(
        self, text: str, known_actions: Collection[str] | None, known_plugins: Collection[str] | None
    ) -> Configuration:
        root = go_yaml.compose(text)
        keys = self._map(root, "the configuration", _TOP)
        if root is not None and not isinstance(root, yaml.MappingNode) and not _is_null(root):
            return Configuration(())
        actions = self._actions(keys.get("actions"), text, known_actions)
        configuration = Configuration(
            actions,
            tuple(self._tier(item) for item in self._list(keys.get("tiers"), "tiers")),
            self._configurations(keys.get("configurations")),
            self._metrics(keys.get("metrics")),
            self._compatibility(keys.get("compatibility")),
            places={key: go_yaml.place(node) for key, node in keys.items()},
        )
        listed = {entry.name for entry in configuration.entries()}
        for node, own_key in (root, "tiers"), *self._maps:
            self.findings += lost_plugins.in_map(node, own_key, listed, known_plugins)
        self.findings += lost_plugins.in_later_documents(text, listed, known_plugins)
        return configuration

    # -- parts of the file

    def _actions(self, node: yaml.Node | None, text: str, known: Collection[str] | None) -> tuple[str, ...]:
        value = self._text(node, "actions")
        if node is not None and not isinstance(node, yaml.ScalarNode):
            return ()
        names = [name.strip() for name in value.split(",")]
        if node is not None and self._is_too_long(node, "actions", len(names), MOST_ACTIONS):
            return ()
        at = 0
        for name in names:
            found = text.find(name, node.start_mark.index + at) if node is not None else -1
            at = max(at, found - node.start_mark.index + len(name)) if node is not None else 0
            if name and (known is None or name in known):
                continue
            line, column = _place_at(text, found) if name and found >= 0 else _place_of(node)
            if not value.strip():
                message = "actions is empty; name at least one, as in: enqueue, allocate, backfill"
            elif not name:
                message = "actions has an empty name; take the spare comma away"
            else:
                message = f'unknown action "{name}"{did_you_mean(name, known or ())}'
            self.findings.append(Finding(line, column, "error", message, refuses=True, unknown=bool(name)))
        return tuple(names)

    def _tier(self, node: yaml.Node) -> Tier:
        keys = self._map(node, "a tier", ("plugins",))
        self._maps.append((node, "plugins"))
        return Tier(tuple(self._plugin(item) for item in self._list(keys.get("plugins"), "plugins")))

    def _plugin(self, node: yaml.Node) -> PluginEntry:
        keys = self._map(node, "a plugin", _PLUGIN, "a switch")
        self._maps.append((node, "name"))
        name = self._text(keys.get("name"), "the name of a plugin")
        if keys and "name" not in keys:
            lost = ", ".join(keys)
            self.refuse(node, f"a plugin has no name, so its {lost} would be lost; give it one, or remove its dash")
        enabled = dict(switches.DEFAULTS)
        for switch in switches.DEFAULTS.keys() & keys.keys():
            value = go_yaml.value_of(keys[switch])
            if isinstance(value, bool):
                enabled[switch] = value
            elif value is not None:
                self.refuse(keys[switch], f"plugin {name}: {switch} is {value!r}; it must be true or false, unquoted")
        places = {key: go_yaml.place(item) for key, item in keys.items()}
        for switch, instead in switches.SILENT.items():
            if switch in keys:
                self.add(*places[switch], "warning", f"plugin {name}: {switch} has no effect: {instead}")
        arguments = self._arguments(keys.get("arguments"), f"plugin {name}", places)
        places.setdefault("name", go_yaml.place(node))
        return PluginEntry(name, MappingProxyType(enabled), arguments, places)

    def _configurations(self, node: yaml.Node | None) -> Mapping[str, Arguments]:
        found: dict[str, Arguments] = {}
        for item in self._list(node, "configurations"):
            keys = self._map(item, "an entry of configurations", ("name", "arguments"))
            self._maps.append((item, ""))
            name = self._text(keys.get("name"), "the name of an entry of configurations")
            arguments = self._arguments(keys.get("arguments"), f"action {name}", {})
            if name in found:
                self.add(
                    *go_yaml.place(item),
                    "warning",
                    f"action {name} is configured above; this entry is ignored",
                )
            found.setdefault(name, arguments)
        return MappingProxyType(found)

    def _arguments(self, node: yaml.Node | None, owner: str, places: dict[str, Place]) -> Arguments:
        values: dict[str, Any] = {}
        for key, (at, item) in self._pairs(node, f"the arguments of {owner}").items():
            values[key] = go_yaml.value_of(item)
            places[f"arguments.{key}"] = at
        return Arguments(values, owner)

    def _metrics(self, node: yaml.Node | None) -> Mapping[str, str]:
        pairs = self._pairs(node, "metrics")
        return MappingProxyType({key: self._text(item, f"metrics.{key}") for key, (_, item) in pairs.items()})

    def _compatibility(self, node: yaml.Node | None) -> Compatibility:
        keys = self._map(node, "compatibility", ("profile", *compat.BY_KEY), "a compatibility switch")
        profile = self._text(keys.pop("profile", None), "compatibility.profile") or "default"
        if node is not None and profile not in compat.PROFILES:
            self.refuse(node, f'compatibility: profile is "{profile}"; it must be default or reference')
        chosen: dict[str, Any] = {}
        for key in compat.BY_KEY.keys() & keys.keys():
            try:
                chosen[compat.BY_KEY[key].field] = compat.read_switch(key, go_yaml.value_of(keys[key]))
            except ValueError as error:
                self.refuse(keys[key], str(error))
        return Compatibility.of("reference" if profile == "reference" else "default", **chosen)

    # -- kinds of nodes

    def _pairs(self, node: yaml.Node | None, what: str) -> dict[str, tuple[Place, yaml.Node]]:
        """Return the entries of a map as key -> (position of the key, value). A null or missing node counts as an empty
        map.
        """
        if node is None or _is_null(node):
            return {}
        if not isinstance(node, yaml.MappingNode):
            self.refuse(node, f"{what} must be a map, not {_kind(node)}")
            return {}
        pairs = list(go_yaml.pairs(node))
        if self._is_too_long(node, what, len(pairs), MOST_KEYS):
            return {}
        return {
            go_yaml.text_of(key): (go_yaml.place(key), item) for key, item in pairs if isinstance(key, yaml.ScalarNode)
        }

    def _map(
        self, node: yaml.Node | None, what: str, known: Collection[str], noun: str = "a known key"
    ) -> dict[str, yaml.Node]:
        """Return the entries of a YAML map whose keys are in `known`. Other keys are ignored with a warning.

        An unknown key is an error if it looks like a misspelling of a missing `tiers`, `plugins` or plugin `name`.
        Ignoring such a key would turn plugins off, together with their filters and limits.
        """
        pairs = self._pairs(node, what)
        needed = ("name",) if known is _PLUGIN else ("tiers", "plugins")
        lacking = next((key for key in needed if key in known and key not in pairs), "")
        for key, (at, value) in pairs.items():
            if key not in known and _may_stand_for(lacking, key, value):
                there = "is" if lacking == "name" else "are"
                message = f'{what}: "{key}" is not {noun}, and there {there} no {lacking}; did you mean {lacking}?'
                self.add(*at, "error", message, refuses=True)
            elif key not in known:
                owner = f"plugin {self._text(pairs['name'][1], 'name')}" if "name" in pairs else what
                self.add(*at, "warning", f'{owner}: "{key}" is not {noun}{did_you_mean(key, known)}; ignored')
        return {key: item for key, (_, item) in pairs.items() if key in known}

    def _list(self, node: yaml.Node | None, what: str) -> list[yaml.Node]:
        if node is None or _is_null(node):
            return []
        if not isinstance(node, yaml.SequenceNode):
            self.refuse(node, f"{what} must be a list, not {_kind(node)}")
            return []
        return [] if self._is_too_long(node, what, len(node.value), MOST_ITEMS) else list(node.value)

    def _is_too_long(self, node: yaml.Node, what: str, length: int, limit: int) -> bool:
        if length > limit:
            self.refuse(node, f"{what}: {length:,} entries, but at most {limit:,} are supported")
        return length > limit

    def _text(self, node: yaml.Node | None, what: str) -> str:
        if node is None:
            return ""
        if not isinstance(node, yaml.ScalarNode):
            self.refuse(node, f"{what} must be text, not {_kind(node)}")
            return ""
        return go_yaml.text_of(node)


def _may_stand_for(lacking: str, key: str, value: yaml.Node) -> bool:
    """Return whether an unknown key may be a misspelling of the missing key `lacking`. Keys that are only misplaced are
    left to `lost_plugins`.
    """
    if key in ("tiers", "plugins", "name"):
        return False
    if lacking == "tiers":
        return isinstance(value, yaml.SequenceNode) and bool(value.value)
    return lacking == "name" or (lacking == "plugins" and key not in _PLUGIN and bool(value.value))


def _is_null(node: yaml.Node) -> bool:
    return isinstance(node, yaml.ScalarNode) and go_yaml.value_of(node) is None


def _kind(node: yaml.Node) -> str:
    if isinstance(node, yaml.ScalarNode):
        return "text"
    return "a list" if isinstance(node, yaml.SequenceNode) else "a map"


def _place_of(node: yaml.Node | None) -> Place:
    return go_yaml.place(node) if node is not None else (1, 1)


def _place_at(text: str, index: int) -> Place:
    return text.count("\n", 0, index) + 1, index - text.rfind("\n", 0, index)
