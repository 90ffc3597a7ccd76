"""Finds plugins and actions by name (spec 03 §6).

A plugin comes from one of three sources. For the same name, a later source replaces an earlier one:

1. A module of `vcsched.plugins`, which is imported when it is first used. A dash in the plugin's name is an underscore
   in the module's. A module with a leading underscore is a helper, and no plugin.
2. An installed package's entry point in the group `vcsched.plugins`.
3. A file `<name>.py` in `--plugins-dir` that has a callable `New(arguments)`.

Actions are always modules of `vcsched.actions`. Finding a plugin does not activate it: its name must appear in the
tiers of the configuration.
"""

import importlib
import logging
import pkgutil
import sys
from collections.abc import Callable, Mapping
from functools import cache
from importlib.metadata import EntryPoint, entry_points
from pathlib import Path
from types import ModuleType
from typing import Any

from vcsched.conf.arguments import Arguments
from vcsched.framework.plugin import Plugin

log = logging.getLogger(__name__)

Builder = Callable[[Arguments], object]

_PLUGINS = "vcsched.plugins"  # the package, and the group of entry points
_ACTIONS = "vcsched.actions"
_USED_BY_ACTIONS = frozenset({"eviction", "placement"})  # packages in that of the actions
_CUSTOM = "vcsched_custom_"


class PluginLoadError(Exception):
    """Raised if a custom plugin cannot be loaded. The message names the file and the cause."""


class Registry:
    """All plugins and actions that a configuration may name."""

    def __init__(self, plugins_dir: str = "") -> None:
        self._dir = Path(plugins_dir) if plugins_dir else None
        self._packaged: Mapping[str, EntryPoint] = {e.name: e for e in _entry_points_on(tuple(sys.path))}
        self._custom: dict[str, Builder] = {}
        self._texts: dict[Path, bytes] = {}

    def load_custom(self) -> bool:
        """Load or reload the plugins directory, and return whether any plugin file changed.

        Raise PluginLoadError at the first file that cannot be loaded; the previous plugins then stay in use. A missing
        or empty directory is not an error. A Go plugin (`.so`) for Volcano is only logged.
        """
        if self._dir is None:
            return False
        for library in sorted(self._dir.glob("*.so")):
            log.error(
                "custom plugin %s is a Go library and cannot be loaded; write %s.py with a callable New",
                library,
                library.stem,
            )
        texts = {path: _bytes_of(path) for path in sorted(self._dir.glob("*.py"))}
        if texts == self._texts:
            return False
        self._custom = {path.stem: _load(path, text) for path, text in texts.items()}
        self._texts = texts
        return True

    def plugin_names(self) -> frozenset[str]:
        """Return the names of all plugins that the configuration may list in a tier."""
        return _modules_of(_PLUGINS).union(self._packaged, self._custom)

    def is_built_in(self, name: str) -> bool:
        """Return whether a plugin is one of vcsched's own, and no other plugin replaces it."""
        return name in _modules_of(_PLUGINS) and name not in self._packaged and name not in self._custom

    def action_names(self) -> frozenset[str]:
        """Return the names of all actions that the configuration may list in `actions`."""
        return _modules_of(_ACTIONS) - _USED_BY_ACTIONS

    def build_plugin(self, name: str, arguments: Arguments) -> Plugin:
        """Create a plugin by name. Raise KeyError for an unknown name; errors of the plugin's code propagate."""
        plugin = self._builder(name)(arguments)
        if not isinstance(plugin, Plugin):
            raise TypeError(f"plugin {name}: New returned {plugin!r}, which is no Plugin of vcsched.framework.api")
        return plugin

    def build_action(self, name: str) -> Any:
        """Create an action, which has `name` and `execute(ssn)`. Raise KeyError for an unknown name."""
        if name not in self.action_names():
            raise KeyError(name)
        return _class_of(_ACTIONS, name)()

    def _builder(self, name: str) -> Builder:
        if name in self._custom:
            return self._custom[name]
        if name in self._packaged:
            loaded: Builder = self._packaged[name].load()
            return loaded
        if name not in _modules_of(_PLUGINS):
            raise KeyError(name)
        built_in: Builder = _class_of(_PLUGINS, name)
        return built_in


@cache
def _entry_points_on(path: tuple[str, ...]) -> tuple[EntryPoint, ...]:
    """Return the plugins of installed packages. The search reads the metadata of every package, so it is cached by
    `path`, the value of `sys.path`, for the life of the process."""
    return tuple(entry_points(group=_PLUGINS))


def _modules_of(package: str) -> frozenset[str]:
    return _modules_in(tuple(importlib.import_module(package).__path__))


@cache
def _modules_in(path: tuple[str, ...]) -> frozenset[str]:
    names = [module.name for module in pkgutil.iter_modules(path)]
    return frozenset(name.replace("_", "-") for name in names if not name.startswith("_"))


def _class_of(package: str, name: str) -> Any:
    """Import the module of a built-in plugin or action, and return the class in it whose `name` attribute is `name`."""
    module = importlib.import_module(f"{package}.{name.replace('-', '_')}")
    for value in vars(module).values():
        if isinstance(value, type) and getattr(value, "name", None) == name:
            return value
    raise ImportError(f'{module.__name__} has no class with name = "{name}"')


def _bytes_of(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError as error:
        raise PluginLoadError(f"Fail to load custom plugins: {error}") from error


def _load(path: Path, text: bytes) -> Builder:
    """Execute a plugin file as its own module, and return its `New`. The import system is not used, because its
    byte-code cache would write into the watched directory and would miss an edit within the same second."""
    name = _CUSTOM + path.stem.replace("-", "_")
    module = ModuleType(name)
    module.__file__ = str(path)
    before = sys.modules.get(name)
    sys.modules[name] = module
    try:
        exec(compile(text, str(path), "exec"), module.__dict__)
        builder = getattr(module, "New", None)
        if not callable(builder):
            raise PluginLoadError(f"unexpected plugin: {path}, failed to convert PluginBuilder `New`")
    except (Exception, SystemExit) as error:
        if before is None:
            del sys.modules[name]
        else:
            sys.modules[name] = before
        cause = error if isinstance(error, PluginLoadError) else f"{path}: {type(error).__name__}: {error}"
        raise PluginLoadError(f"Fail to load custom plugins: {cause}") from error
    made: Builder = builder
    return made
