"""The version of vcsched and, for a container image, its build date and git revision.

`deploy/Dockerfile` puts its build arguments into the environment.
"""

import os
from typing import NamedTuple, override


class Built(NamedTuple):
    """The version, git revision and build date of vcsched. The last two are "" if the build has not set them."""

    version: str
    revision: str
    date: str

    @override
    def __str__(self) -> str:
        text = f"vcsched {self.version}"
        text += f", built {self.date}" if self.date else ""
        return text + (f" from {self.revision}" if self.revision else "")


def built() -> Built:
    """Return the build information of the running vcsched."""
    version, revision, date = (os.environ.get(f"VCSCHED_{name}", "") for name in ("VERSION", "REVISION", "DATE"))
    if not version:
        from importlib import metadata  # slow to import, and rarely asked for

        version = metadata.version("vcsched")
    return Built(version, revision, date)
