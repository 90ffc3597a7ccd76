"""Text from strangers, made safe to show.

Keys of a PodGroup's maps, messages of webhooks and of plugins are free text. A newline in them would forge a line in
the log, an escape sequence would move the cursor of whoever reads the events in a terminal, and half a character could
not be sent at all. Each way out of the scheduler (log, conditions, events, command line) passes text through here.
"""

import re

_UNSAFE = re.compile(r"[\x00-\x08\x0a-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
"""Control characters but the tab, what ends a line or turns its direction, and halves of characters."""


def printable(text: str) -> str:
    r"""The text with such characters written out, as `\u001b`; JSON stays the same JSON."""
    return text if text.isprintable() else _UNSAFE.sub(_written_out, text)


def printable_lines(text: str) -> str:
    """The same for text of our own that has several lines."""
    return "\n".join(map(printable, text.split("\n")))


def _written_out(found: re.Match[str]) -> str:
    return f"\\u{ord(found[0]):04x}"
