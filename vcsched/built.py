"""Which vcsched this is: the version, and for an image when it was built, from what.

`deploy/Dockerfile` puts its build arguments into the environment.
"""

import os
from typing import NamedTuple, override


class Built(NamedTuple):
    """Texts; the revision and the date are "" where nobody has given them."""

    version: str
    revision: str
    date: str

    @override
    def __str__(self) -> str:
        text = f"vcsched {self.version}"
        text += f", built {self.date}" if self.date else ""
        return text + (f" from {self.revision}" if self.revision else "")


def built() -> Built:
    """What runs here."""
    version, revision, date = (os.environ.get(f"VCSCHED_{name}", "") for name in ("VERSION", "REVISION", "DATE"))
    if not version:
        from importlib import metadata  # slow to import, and rarely asked for

        version = metadata.version("vcsched")
    return Built(version, revision, date)
