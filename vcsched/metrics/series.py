"""Fast metrics for very many series, such as one for each of 90,000 jobs or for each pair of queues.

`prometheus_client` needs 13 µs to format one series. With four series for each job, a scrape would take five seconds,
and would slow down sessions by competing for the GIL. So the metrics here format their own text.
"""

import re

from prometheus_client.utils import floatToGoString

_UNSAFE = re.compile(r'[\\"\n]')
_ESCAPES = {"\\": r"\\", '"': r"\"", "\n": r"\n"}


class PlainSeries:
    """A labelled gauge or counter that stores plain numbers, and formats the Prometheus text itself when it is scraped.

    Give `labels` in alphabetical order, which is the order that `prometheus_client` would write.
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
        """Increase the series with these label values by 1."""
        self._values[labels] = self._values.get(labels, 0.0) + 1.0

    def drop_all(self, label: str, value: str) -> None:
        """Remove every series whose label has this value."""
        place = self._labels.index(label)
        for labels in [labels for labels in self._values if labels[place] == value]:
            del self._values[labels]

    def text(self) -> str:
        """Return the series in the Prometheus text format. Called in the thread that serves the scrape."""
        line = self._line
        parts = [self._head]
        for labels, value in self._values.copy().items():
            shown = map(escaped, labels) if _UNSAFE.search("".join(labels)) else labels
            parts.append(line % (*shown, number(value)))
        return "".join(parts)


def head(name: str, help_: str, kind: str) -> str:
    """Return the HELP and TYPE lines of a metric family."""
    return f"# HELP {name} {help_}\n# TYPE {name} {kind}\n"


def number(value: float) -> str:
    """Format a sample value as `prometheus_client` does."""
    # This is pure Python code, so the scrape gives up the GIL regularly and a session can run meanwhile.
    return str(floatToGoString(value))  # type: ignore[no-untyped-call]


def escaped(label: str) -> str:
    """Escape a label value for the text format, since the name of a queue may contain any character."""
    return _UNSAFE.sub(lambda found: _ESCAPES[found[0]], label)
