"""Holds the active configuration and custom plugins, and reloads them between sessions (spec 02 §6.4, §6.5).

The file watches run in separate threads and only set a flag. `reload` reads the files in the session thread. If a file
is invalid, its last valid version stays in force, and the error is reported in the log, a metric and an event.
"""

import contextlib
import logging
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.conf.loader import Loader
from vcsched.daemon.file_watch import DirectoryWatch, watch_configuration, watch_plugins
from vcsched.framework.registry import PluginLoadError, Registry

if TYPE_CHECKING:
    from vcsched.conf.configuration import Configuration
    from vcsched.metrics.metrics import Metrics

log = logging.getLogger(__name__)


class InForce:
    """Holds the active configuration and custom plugins, and reloads them when their files change.

    The constructor loads the plugins and may raise `PluginLoadError`. The configuration is first read by `load`.
    """

    def __init__(self, registry: Registry, conf: str, plugins_dir: str, metrics: Metrics, *, strict: bool) -> None:
        registry.load_custom()
        self._registry = registry
        self._metrics = metrics
        self._conf = conf
        self._plugins_dir = plugins_dir
        self._loader = Loader(conf, registry, strict=strict)
        self._conf_changed = threading.Event()
        self._plugins_changed = threading.Event()
        self._watches: list[DirectoryWatch] = []
        self.was_ever_valid = False  # until then the built-in configuration stands in for the file
        self.on_refusal: Callable[[str], object] = lambda text: None

    @property
    def configuration(self) -> Configuration:
        return self._loader.current

    @property
    def refusal(self) -> str:
        """The reason why the current content of the configuration file was refused, or "" if that content is in
        force.
        """
        return "" if self._loader.valid else f"--scheduler-conf {self._conf} is refused: {self._loader.error}"

    def watch(self) -> None:
        """Create the file watches, without starting them.

        Raises FileNotFoundError if the configuration's directory is missing.
        """
        if self._conf:
            self._watches.append(watch_configuration(self._conf, self.note_conf))
        if self._plugins_dir:
            try:
                self._watches.append(watch_plugins(self._plugins_dir, self.note_plugins))
            except FileNotFoundError as error:
                log.warning("--plugins-dir: %s", error)

    def start(self) -> None:
        """Start the file watches. Their threads inherit the priority of the calling thread."""
        for watch in self._watches:
            watch.start()

    def load(self) -> None:
        """Load the configuration for the first time.

        Raises `ConfigurationError` or OSError if a valid file is required and there is none.
        """
        self._load_conf()

    def note_conf(self) -> None:
        """Request a reload of the configuration file. May be called from any thread."""
        self._conf_changed.set()

    def note_plugins(self) -> None:
        """Request a reload of the custom plugins. May be called from any thread."""
        self._plugins_changed.set()

    def reload(self) -> bool:
        """Reload what changed since the last call; True if the scheduler must be configured again."""
        if not (self._conf_changed.is_set() or self._plugins_changed.is_set()):
            return False
        self._conf_changed.clear()
        plugins = self._plugins_changed.is_set() and self._load_plugins()
        conf = self._load_conf()
        if plugins or conf:
            log.info("a new configuration is in force" if conf else "custom plugins were reloaded")
        return plugins or conf

    def _load_conf(self) -> bool:
        before = self.refusal
        changed = self._loader.load()
        self._metrics.set_configuration_valid(self._loader.valid)
        self.was_ever_valid |= self._loader.valid
        if self.refusal not in ("", before):
            self.on_refusal(self.refusal)
        return changed

    def _load_plugins(self) -> bool:
        self._plugins_changed.clear()
        try:
            return self._registry.load_custom()
        except PluginLoadError as error:
            log.error("custom plugins stay as they were: %s", error)
            self.on_refusal(f"--plugins-dir {self._plugins_dir} is refused: {error}")
            return False

    def stop(self) -> None:
        """Stop the file watches."""
        for watch in self._watches:
            with contextlib.suppress(RuntimeError):  # one that was never started
                watch.stop()
