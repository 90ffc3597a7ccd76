"""Handles exceptions from plugins. An exception ends the work on the current job, and affects no other job.

An action wraps the work on each job in `Session.guard`. The traceback identifies the plugin, so single calls to plugins
need no handler. The errors from one line of code are logged once with a traceback. After that, their count is logged
once a minute.
"""

import logging
import time
from collections import Counter
from collections.abc import Callable, Iterable
from traceback import walk_tb
from typing import TYPE_CHECKING

from vcsched.columns.journal import OPEN
from vcsched.framework.statement import undo
from vcsched.model.object_faults import FAULTS, PluginError, error_text

if TYPE_CHECKING:
    from vcsched.framework.plugin import Plugin
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

log = logging.getLogger(__name__)

COUNTED_EVERY_S = 60.0


class Faults:
    """Logs and counts the exceptions of plugins and actions since the configuration was loaded."""

    def __init__(self, plugins: Iterable[tuple[str, Plugin]] = (), clock: Callable[[], float] = time.monotonic) -> None:
        self._name_of = {_root(type(plugin).__module__): name for name, plugin in plugins}
        self._clock = clock
        self.left_out: set[str] = set()  # plugins that did not open last time, and so missed which jobs had changed
        self.of_plugins: Counter[str] = Counter()  # errors by plugin that the metrics have not counted yet
        self._counts: dict[object, int] = {}
        self._said_at: dict[object, float] = {}  # both by plugin, type of error and line of code

    def caught(self, error: BaseException, consequence: str, plugin: str = "") -> str:
        """Log an exception, and return a sentence about it that can serve as the affected job's reason.

        `consequence` says for the log what the scheduler does about the error. If `plugin` is not given, it is taken
        from the traceback.
        """
        plugin = plugin or self.culprit(error)
        if plugin:
            self.of_plugins[plugin] += 1
        what = error_text(error)
        sentence = f"plugin {plugin} failed: {what}" if plugin else f"the scheduler failed: {what}"
        now, key = self._clock(), (plugin, type(error), _origin(error))
        if key not in self._said_at:
            log.error("%s; %s", sentence, consequence, exc_info=error)
            self._said_at[key], self._counts[key] = now, 0
            return sentence
        self._counts[key] += 1
        if now - self._said_at[key] >= COUNTED_EVERY_S:
            log.error("%s; %d times more in %.0f s", sentence, self._counts[key], now - self._said_at[key])
            self._said_at[key], self._counts[key] = now, 0
        return sentence

    def culprit(self, error: BaseException) -> str:
        """Return the name of the plugin that caused an error, or "" if no plugin did.

        A `PluginError` names its plugin. For any other error, it is the outermost plugin in the traceback.
        """
        if isinstance(error, PluginError):
            return error.plugin
        traceback = error.__traceback__
        while traceback is not None:
            module = traceback.tb_frame.f_globals.get("__name__", "")
            while module:
                if module in self._name_of:
                    return self._name_of[module]
                module = module.rpartition(".")[0]
            traceback = traceback.tb_next
        return ""


def _origin(error: BaseException) -> tuple[str, int] | None:
    """Return the file and line that raised an error.

    Errors are grouped by this location and not by message, because a message may name a job.
    """
    frames = list(walk_tb(error.__traceback__))
    return (frames[-1][0].f_code.co_filename, frames[-1][1]) if frames else None


def _root(module: str) -> str:
    """Return the module or package that has all of a plugin's code, given the `module` that defines the plugin's class.

    For example, `vcsched.plugins.capacity.plugin` gives `vcsched.plugins.capacity`.
    """
    is_listed = module.startswith("vcsched.plugins.") and not module.startswith("vcsched.plugins._")
    return ".".join(module.split(".")[:3]) if is_listed else module


class Guard:
    """The context manager of `with ssn.guard(job):`. On an exception it undoes the uncommitted operations of the block,
    records the error as the job's reason, and suppresses the exception."""

    __slots__ = ("_action", "_job", "_mark", "_ssn")

    def __init__(self, ssn: Session, job: Job, action: str) -> None:
        self._ssn = ssn
        self._job = job
        self._action = action

    def __enter__(self) -> None:
        self._mark = len(self._ssn.journal)

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> bool:
        if error is None or not isinstance(error, FAULTS):
            return False
        ssn, job = self._ssn, self._job
        for op in reversed(ssn.journal[self._mark :]):
            if op.state == OPEN:
                undo(ssn, op)
        ssn.refusals.by_fault(job, error)
        if self._action:
            ssn.block(job, self._action)
        return True
