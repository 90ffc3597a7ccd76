"""Series of which there may be very many: of 90,000 jobs, or of any two queues.

`prometheus_client` needs 13 µs per series to write the text. With four series a job, a scrape would take five seconds,
during which sessions are slow.
"""

import re

from prometheus_client.utils import floatToGoString

_UNSAFE = re.compile(r'[\\"\n]')
_ESCAPES = {"\\": r"\\", '"': r"\"", "\n": r"\n"}


class PlainSeries:
    """A gauge or counter whose series are plain numbers until somebody scrapes; it writes its text itself.

    `labels` are in alphabetical order, in which the library would write them.
    """

    def __init__(self, name: str, help_: str, *labels: str, kind: str = "gauge") -> None:
        self._head = head(name, help_, kind)
        self._labels = labels
        named = ",".join(f'{label}="%s"' for label in labels)
        self._line = f"{name}{{{named}}} %s\n"
        self._values: dict[tuple[str, ...], float] = {}

    def set(self, labels: tuple[str, ...], value: float) -> None:
        """Set the series with these label values; it exists from now on."""
        self._values[labels] = value

    def add(self, *labels: str) -> None:
        """Count one more."""
        self._values[labels] = self._values.get(labels, 0.0) + 1.0

    def drop_all(self, label: str, value: str) -> None:
        """Remove every series whose label has this value."""
        place = self._labels.index(label)
        for labels in [labels for labels in self._values if labels[place] == value]:
            del self._values[labels]

    def text(self) -> str:
        """What a scrape sees; called in the thread that serves it."""
        line = self._line
        parts = [self._head]
        for labels, value in self._values.copy().items():
            shown = map(escaped, labels) if _UNSAFE.search("".join(labels)) else labels
            parts.append(line % (*shown, number(value)))
        return "".join(parts)


def head(name: str, help_: str, kind: str) -> str:
    """What stands before the series of a name."""
    return f"# HELP {name} {help_}\n# TYPE {name} {kind}\n"


def number(value: float) -> str:
    """A value as the library writes it. That is plain Python, in which a scrape lets a session go on."""
    return str(floatToGoString(value))  # type: ignore[no-untyped-call]


def escaped(label: str) -> str:
    """A label's value as the text format needs it, since the name of a queue may contain any character."""
    return _UNSAFE.sub(lambda found: _ESCAPES[found[0]], label)
