"""The released versions and their commits, read from the table in docs/reference/releases.md."""

import re
from pathlib import Path

_PAGE = Path(__file__).resolve().parents[1] / "docs/reference/releases.md"

COMMITS: dict[str, str] = dict(re.findall(r"(?m)^\| ([\d.]+) \| `(\w+)` \|", _PAGE.read_text()))
"""The abbreviated commit of each version, newest first."""

LAST_RELEASE = next(iter(COMMITS))


def name_of(commit: str) -> str:
    """Return the version that a full commit hash was released as, or else its abbreviation."""
    return next((version for version, short in COMMITS.items() if commit.startswith(short)), commit[:7])
