"""Finds the Python names of a public surface that the manual does not describe. docs/reference/api.md has the rule."""

import re
from pathlib import Path

from tests.released.surface import MODULES

API_PAGE = Path(__file__).parents[2] / "docs/reference/api.md"
VARIABLES = {"Session": "ssn", "Arguments": "args"}  # for other classes, the manual uses the name in lower case


def api_pages():
    """Return the text of the page on the public API, and of the pages that it links to."""
    linked = re.findall(r"\]\(([\w./-]+\.md)", API_PAGE.read_text())
    return "\n".join(page.read_text() for page in {API_PAGE, *(API_PAGE.parent / name for name in linked)})


def undescribed(lines, manual):
    """Return the names among the lines of a surface that the text `manual` lacks.

    A member that is inherited, or whose class has an alias, has several lines. One description serves them all.
    """
    paths = [line.removeprefix("name ") for line in lines if line.startswith("name ")]
    described = {path.rpartition(".")[2] for path in paths if re.search(_spelling(path), manual)}
    return sorted(path for path in paths if path.rpartition(".")[2] not in described and not path.endswith("__"))


def _spelling(path):
    """Return the pattern by which the manual refers to a name."""
    parent, _, name = path.rpartition(".")
    if parent in MODULES:
        return rf"`{name}\b"
    owner = parent.rpartition(".")[2]
    return rf"\b({owner}|{VARIABLES.get(owner, owner.lower())})\.{name}\b"
