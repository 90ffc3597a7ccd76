"""Loads scheduler.conf, and keeps the last valid configuration in force (spec 02 §6.2, §6.4).

Until a valid file has been loaded, the built-in configuration applies. The session thread calls `load` between
sessions, so the configuration never changes during a session. `daemon.file_watch` watches the file.
"""

import logging
from pathlib import Path
from typing import Protocol

from vcsched import reading
from vcsched.conf.configuration import Configuration
from vcsched.conf.findings import ConfigurationError
from vcsched.conf.reader import parse

log = logging.getLogger(__name__)
_V2 = logging.INFO - 2

BUILT_IN = """\
actions: "enqueue, allocate, backfill"
tiers:
- plugins:
  - name: priority
  - name: gang
  - name: conformance
- plugins:
  - name: overcommit
  - name: drf
  - name: predicates
  - name: proportion
  - name: nodeorder
"""


class KnownNames(Protocol):
    """Supplies the names of all known actions and plugins. `framework.registry.Registry` implements it."""

    def action_names(self) -> frozenset[str]: ...
    def plugin_names(self) -> frozenset[str]: ...


class Loader:
    """Loads the configuration file, and holds the configuration in force as `current`.

    `valid` is false while the file cannot be used, and `error` says why. The metric `vcsched_configuration_valid` shows
    `valid`.

    The first load raises ConfigurationError if the file names an unknown action or plugin. With `strict`, the first
    load also raises if the file is otherwise invalid, or unreadable (OSError). After the first load, an invalid edit
    leaves the last valid configuration in force.
    """

    def __init__(self, path: str, names: KnownNames, *, strict: bool = False) -> None:
        self._path = path
        self._names = names
        self._strict = strict
        self._read: str | None = None
        self.current = self._parse(BUILT_IN)
        self.valid = True
        self.error = ""

    def load(self) -> bool:
        """Read the file, and return whether a new configuration has come into force."""
        first, last = self._read is None, self._read
        try:
            text = self._text()
            if text == last:
                return False
            self._read = text
            configuration = self._parse(text)
        except (OSError, ConfigurationError) as error:
            self._refuse(error, first)
            return False
        self.valid, self.error = True, ""
        self.current = configuration
        log.log(_V2, "Successfully loaded Scheduler conf as follows:")  # not its text, which may have passwords
        log.log(_V2, "actions: %s", ", ".join(configuration.actions))
        log.log(_V2, "plugins: %s", ", ".join(entry.name for entry in configuration.entries()))
        for finding in configuration.findings:
            level = logging.ERROR if finding.severity == "error" else logging.WARNING
            log.log(level, "%s:%s", self._path or "built-in configuration", finding)
        return True

    def _text(self) -> str:
        if self._path:
            return reading.read_text(Path(self._path), reading.MOST_BYTES)
        if self._strict:
            raise FileNotFoundError(
                "no --scheduler-conf is given, and --disable-default-scheduler-config forbids the built-in "
                "configuration; give one or the other"
            )
        return BUILT_IN

    def _parse(self, text: str) -> Configuration:
        return parse(text, self._names.action_names(), self._names.plugin_names())

    def _refuse(self, error: OSError | ConfigurationError, first: bool) -> None:
        self.valid, self.error = False, str(error)
        has_unknown_names = isinstance(error, ConfigurationError) and error.has_unknown_names
        if first and (self._strict or has_unknown_names):
            raise error
        self._read = self._read or ""
        kept = "the built-in configuration" if self.current.text == BUILT_IN else "the last good one"
        log.error("scheduler configuration %s is refused, %s stays in force: %s", self._path, kept, error)
