"""Keeps only those parts of configurations, flags and logs that are known to hold no secret.

No pattern recognises every password. So a value is kept because of where it stands, and never because of how it looks.
"""

import json
import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any

import yaml

import vcsched
from vcsched.conf import go_yaml
from vcsched.conf.action_arguments import DECLARE
from vcsched.conf.arguments import Arguments

MARK = "WITHHELD"
_SHORTEST = 4  # to remove a shorter value from the logs would garble them
_NAME = re.compile(r"[-\w./*]{1,100}")

_PLACES = (
    "actions",
    "tiers/plugins/name",
    "configurations/name",
    "compatibility/*",
    "metrics/type",
    "metrics/interval",
    "metrics/tls.insecureSkipVerify",
    "metrics/elasticsearch.index",
    "metrics/elasticsearch.hostnameFieldName",
    "networkTopologyDiscovery/source",
    "networkTopologyDiscovery/interval",
    "networkTopologyDiscovery/config/networkTopologyTypes/*",
)
"""Where a configuration has safe values, as patterns of the keys that lead there. `_arguments` adds to them."""

_FLAGS = (
    "v", "enable-*", "leader-elect*", "kube-api-*", "schedule-*", "scheduler-*", "*-address", "address", "secure-*",
    "tls-*-file", "history-token-file", "caller-namespace", "reader", "logging-format", "feature-gates", "gangs-from",
    "workload-kinds", "default-queue", "force-delete", "node-*", "minimum-*", "percentage-nodes-to-find", "plugins-dir",
    "ignored-provisioners", "priority-class", "csi-storage", "*-timeout", "controllers", "configmap", "worker-threads",
    "disable-*", "webhook-checks", "max-*", "*-days", "database-file", "team-namespaces",
)  # fmt: skip
"""The patterns of those flags of vcsched's programs whose values are safe. No URL is among them."""
_COMMANDS = ("vcsched", "vc-scheduler", "run", "controllers", "history")

_HEAD = re.compile(r"(?P<head>(?P<level>[IWEF])\d{4} [\d:.]+ +\d+ (?P<file>[^\s:]+):\d+\] )")
_ECHOES = ("loader.py", "flags.py")
"""The files that log the configuration and the flags as they were read, also those that were in force earlier."""


class KnownSafe:
    """Filters the texts of one bug report.

    It remembers the values that it has withheld from configurations and flags, because a message may quote them. So
    filter those before any log or message.
    """

    def __init__(self) -> None:
        self._withheld: set[str] = set()

    def configuration(self, text: str) -> str:
        """Return a YAML configuration without its comments and aliases, and with `MARK` for each unknown value."""
        try:
            node = go_yaml.compose(text)
            value = None if node is None else go_yaml.value_of(node)
        except go_yaml.YamlError as error:
            return f"# {self._withhold(text)}: line {error.line}, column {error.column} is not YAML\n"
        return yaml.safe_dump(self._value(value, "", _PLACES), sort_keys=False)

    def arguments(self, words: Iterable[str]) -> list[str]:
        """Return a command line of one of vcsched's programs, with `MARK` for each unknown value."""
        kept, is_awaited = [], False
        for word in words:
            name, equals, value = word.partition("=")
            is_flag = re.fullmatch(r"--[-a-z]+|-v", name) is not None
            is_known = is_flag and _matches(name.lstrip("-"), _FLAGS)
            if is_known or word in _COMMANDS or (is_flag and not equals) or (is_awaited and not word.startswith("-")):
                kept.append(word)
            else:
                kept.append(f"{name}={self._withhold(value)}" if is_flag else self._withhold(word))
            is_awaited = is_known and not equals
        return kept

    def log(self, text: str) -> str:
        """Return a log with only the messages that vcsched's own code has written.

        Of the records of custom plugins and libraries, only the time and the place are left. A line without a header,
        as in a traceback, belongs to the record before it.
        """
        lines, is_kept = [], True
        for line in text.splitlines():
            if (record := _json_record(line)) is not None:
                is_kept = _is_ours(str(record["caller"]).partition(":")[0], record.get("level") == "info")
                head = {key: record[key] for key in ("ts", "caller", "level", "pid", "v") if key in record}
                texts = {key: self.message(str(each)) for key, each in record.items() if key not in head}
                lines.append(json.dumps(head | (texts if is_kept else {"msg": MARK})))
            elif found := _HEAD.match(line):
                is_kept = _is_ours(found["file"], found["level"] == "I")
                lines.append(found["head"] + (self.message(line[found.end() :]) if is_kept else MARK))
            elif is_kept:
                lines.append(self.message(line))
        return "".join(f"{line}\n" for line in lines)

    def message(self, text: str) -> str:
        """Return a message of vcsched or Kubernetes, with `MARK` for each withheld value that it quotes."""
        for value in sorted(self._withheld, key=len, reverse=True):
            text = text.replace(value, MARK)
        return text

    def _value(self, value: Any, path: str, places: tuple[str, ...]) -> Any:
        """Return a value of a configuration, filtered. `path` has the keys that lead to it, each followed by `/`."""
        if isinstance(value, list):
            return [self._value(each, path, places) for each in value]
        if isinstance(value, dict):
            if path in ("tiers/plugins/", "configurations/"):
                places += tuple(f"{path}arguments/{key}" for key in _arguments(str(value.get("name"))))
            return {self._key(str(key)): self._value(each, f"{path}{key}/", places) for key, each in value.items()}
        if value is None or isinstance(value, bool) or _matches(path.removesuffix("/"), places):
            return value
        return self._withhold(str(value))

    def _key(self, key: str) -> str:
        """Return a key if it is a name. A missing space, as in `{password:x}`, makes a value part of its key."""
        return key if _NAME.fullmatch(key) else self._withhold(key)

    def _withhold(self, value: str) -> str:
        """Remember a value and its parts, of which a message may quote only one. Return `MARK`."""
        parts = [part for part in (value, *re.split(r"[\s@?&]+", value)) if len(part) >= _SHORTEST]
        self._withheld.update(parts, (repr(part)[1:-1] for part in parts))
        return MARK


def _matches(text: str, patterns: Iterable[str]) -> bool:
    return any(fnmatchcase(text, pattern) for pattern in patterns)


def _arguments(name: str) -> Iterator[str]:
    """Yield the patterns of the arguments that a built-in plugin or action declares, without the parts of URLs."""
    from vcsched.answers.trials.conf_check import arguments_of  # slow to import
    from vcsched.framework.registry import Registry

    registry, of_action = Registry(), Arguments()
    if name in DECLARE:
        DECLARE[name](of_action)
    for each in (*of_action.declared(), *(arguments_of(name, registry) if name in registry.plugin_names() else ())):
        if not (name == "extender" and each.type == "string"):
            pattern = re.sub(r"<\w+>", "*", each.key).replace(": ", "/")
            yield from (pattern, f"{pattern}/*")


def _json_record(line: str) -> dict[str, Any] | None:
    try:
        record = json.loads(line)
    except ValueError, RecursionError:
        return None
    return record if isinstance(record, dict) and "caller" in record else None


def _is_ours(file: str, is_info: bool) -> bool:
    """Return whether a log record from this file has a message of vcsched, and not a copy of its settings."""
    return file in _own_files() and not (is_info and file in _ECHOES)


@cache
def _own_files() -> frozenset[str]:
    return frozenset(path.name for path in Path(vcsched.__file__).parent.rglob("*.py"))
