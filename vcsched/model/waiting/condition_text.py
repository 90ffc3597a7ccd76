"""The format of the message in a pending pod's or PodGroup's condition: Volcano's text, a dash, and vcsched's sentence.

The history parses this format too.
"""

import re
from typing import Final

DASH: Final = " — "
"""The separator between Volcano's text and vcsched's sentence."""

_DETAILS: Final = re.compile(r"(?<= can possibly be assigned to )[^,]*|\d[\d.,]*")


def is_news(old: str, new: str) -> bool:
    """Return whether a new message differs from the old one in more than a node name or numbers."""
    return old != new and (not old or _DETAILS.sub("", old) != _DETAILS.sub("", new))
