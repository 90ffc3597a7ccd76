"""The log in klog's format and with its verbosity levels, on stderr (spec 02 §1.2, "klog flags").

    I1130 00:01:02.000345   12345 loop.py:57] Session 12 ended

Python's logging does the work. Verbosity `-v N` shows what is logged at level `logging.INFO - n` for every n ≤ N, so
any module can call `log.log(logging.INFO - 3, ...)` for klog's V(3) without importing this one. More than V(10) does
not exist. A change of level (see `http.log_level`) takes effect at once. With `--logging-format=json`, each record is
one object with the keys of Kubernetes' components.
"""

import json
import logging
import re
import sys
import time
from collections.abc import Callable, Mapping
from numbers import Number
from typing import TextIO, override

from vcsched.kube.printable import printable, printable_lines

MOST_VERBOSE = 10
_LETTERS = ((logging.CRITICAL, "F"), (logging.ERROR, "E"), (logging.WARNING, "W"))


def level_of(verbosity: int) -> int:
    """Return the Python logging level for a klog verbosity: 20 for verbosity 0, down to 10 for verbosity 10 or more."""
    return logging.INFO - max(0, min(verbosity, MOST_VERBOSE))


_FORGED = re.compile(r"^(?=[IWEF]\d{4} )", re.MULTILINE)


class KlogFormatter(logging.Formatter):
    """Formats a record as one klog line, followed by its traceback if it has one.

    Logged values may be untrusted, so they are escaped: they can neither end the line nor imitate another klog line.
    """

    @override
    def format(self, record: logging.LogRecord) -> str:
        moment = time.localtime(record.created)
        micros = int(record.created % 1 * 1_000_000)
        head = (
            f"{_letter(record.levelno)}{time.strftime('%m%d %H:%M:%S', moment)}.{micros:06d} "
            f"{record.process or 0:7d} {record.filename}:{record.lineno}]"
        )
        text = f"{head} {_message(record)}"
        if record.exc_info:
            text += "\n" + _FORGED.sub("  ", printable_lines(self.formatException(record.exc_info)))
        if record.stack_info:
            text += "\n" + self.formatStack(record.stack_info)
        return text


class JsonFormatter(logging.Formatter):
    """Formats a record as one JSON object.

    As in Kubernetes, `ts` is in milliseconds, and every record but an error has `v`.
    """

    @override
    def format(self, record: logging.LogRecord) -> str:
        entry: dict[str, object] = {
            "ts": round(record.created * 1000, 3),
            "caller": f"{record.filename}:{record.lineno}",
            "msg": record.getMessage(),
            "level": "info" if record.levelno < logging.WARNING else record.levelname.lower(),
            "pid": record.process,
        }
        if record.levelno < logging.ERROR:
            entry["v"] = max(0, logging.INFO - record.levelno)
        if record.exc_info:
            entry["err"] = self.formatException(record.exc_info)
        if record.stack_info:
            entry["stacktrace"] = record.stack_info
        return json.dumps(entry, separators=(",", ":"))


def _message(record: logging.LogRecord) -> str:
    """Return a record's message, with the unprintable characters in its arguments escaped."""
    text, values = str(record.msg), record.args
    if not values:
        return printable_lines(text)
    if isinstance(values, Mapping):
        return text % {name: _Shown.of(value) for name, value in values.items()}
    return text % tuple(map(_Shown.of, values))


class _Shown:
    """Wraps a log argument so that its `str` and `repr` have no unprintable characters."""

    def __init__(self, value: object) -> None:
        self._value = value

    @classmethod
    def of(cls, value: object) -> object:
        return value if isinstance(value, Number) else cls(value)

    @override
    def __str__(self) -> str:
        return printable(str(self._value))

    @override
    def __repr__(self) -> str:
        return printable(repr(self._value))


def _letter(level: int) -> str:
    return next((letter for least, letter in _LETTERS if level >= least), "I")


class Verbosity:
    """The current klog verbosity of the root logger. A request to the log level socket may raise it for a while.

    `on_change` is called with each new logging level, to pass it on to the I/O process, which has its own log.
    """

    def __init__(self, start: int) -> None:
        self.on_change: Callable[[int], None] | None = None
        self.start = start
        self.current = start
        self.set(start)

    def set(self, verbosity: int) -> None:
        """Show everything up to V(verbosity) from now on."""
        self.current = verbosity
        level = level_of(verbosity)
        logging.getLogger().setLevel(level)
        if self.on_change is not None:
            self.on_change(level)


def set_up(verbosity: int, stream: TextIO | None = None, logging_format: str = "text") -> Verbosity:
    """Send the log of the whole process to `stream` (stderr), in klog's format or as `json`."""
    handler = logging.StreamHandler(stream or sys.stderr)
    handler.setFormatter(JsonFormatter() if logging_format == "json" else KlogFormatter())
    logging.getLogger().handlers[:] = [handler]
    logging.captureWarnings(True)
    for noisy in ("aiohttp", "asyncio", "kubernetes", "urllib3", "watchdog"):
        logging.getLogger(noisy).setLevel(logging.WARNING)
    return Verbosity(verbosity)
