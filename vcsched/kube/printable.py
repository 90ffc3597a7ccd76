"""Escapes untrusted text so that it is safe to show.

Keys of a PodGroup's maps and messages of webhooks and plugins are free text. A newline in them would forge a line in
the log, an escape sequence would move the cursor in the reader's terminal, and a lone surrogate could not be sent at
all. All output of the scheduler (log, conditions, events, command line) passes through this module.
"""

import re

_UNSAFE = re.compile(r"[\x00-\x08\x0a-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
"""Matches control characters other than the tab, line separators, bidirectional controls and lone surrogates."""


def printable(text: str) -> str:
    """Return the text with control characters and other unsafe characters replaced by Unicode escapes. JSON text keeps
    its meaning.
    """
    return text if text.isprintable() else _UNSAFE.sub(_written_out, text)


def printable_lines(text: str) -> str:
    """Escape unsafe characters as `printable` does, but keep line breaks.

    Use it only for vcsched's own text, because untrusted text could forge extra lines.
    """
    return "\n".join(map(printable, text.split("\n")))


def _written_out(found: re.Match[str]) -> str:
    return f"\\u{ord(found[0]):04x}"
