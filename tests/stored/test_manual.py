"""What the manual of the last release shows still exists, unless the changelog of this version names it.

The release's pages come from git. Its Python names are looked up in today's code. Its other names are looked up in
today's reference pages, which `tests/docs` keeps equal to the code.
"""

import inspect
import pkgutil
import re
from pathlib import Path

import pytest
import yaml

from tests.support.harness import SessionWorld
from tests.support.last_release import last_release
from vcsched import client
from vcsched.framework import api

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
FIRST_CELL = r"(?m)^\| ((?:`[^`]+`,? ?)+)"
LISTS = {
    "cli.md": r"(?m)^ +(?:-\w, )?(--[\w-]+(?: / --[\w-]+)?)",
    "plugin-arguments.md": FIRST_CELL,
    "extension-points.md": FIRST_CELL,
    "metrics.md": FIRST_CELL,
    "annotations.md": FIRST_CELL,
    "api.md": r"`(\w+)`",
    "compatibility.md": r"(?m)^## (\w+)",
}
"""For each reference page, the pattern of what it lists."""
BY_SECTION = {"cli.md", "plugin-arguments.md"}
"""The pages whose headings name a command or a plugin, to which the names below belong."""
MOVED = {"extension-points.md": "docs/extend/plugins.md"}
"""Where a list is in a manual that no longer has its reference page."""


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    return last_release(tmp_path_factory.mktemp("release"))


def unannounced(lost):
    """Return those of the pairs (place, name) whose name is in no code span of this version's changelog."""
    entry = (ROOT / "CHANGELOG.md").read_text().split("\n## ")[1]
    named = " ".join(re.findall(r"`([^`]+)`", entry))
    return sorted(each for each in lost if not re.search(rf"(?<![\w-]){re.escape(each[1])}(?![\w-])", named))


def listed(tree, page):
    """Return the pairs (section, name) of a reference page."""
    path = tree / "docs/reference" / page
    text, found = (path if path.exists() else tree / MOVED[page]).read_text(), set()
    for section in text.split("\n## ")[1:] if page in BY_SECTION else [f"\n{text}"]:
        heading = section.partition("\n")[0]
        cells = re.findall(LISTS[page], section)
        found |= {(heading, name) for cell in cells for name in re.findall(r"`(.+?)`", cell) or cell.split(" / ")}
        found.add(("", heading))
    return found


@pytest.mark.parametrize("page", LISTS)
def test_commands_flags_arguments_metrics_and_keys_stay(page, released):
    shown = listed(released, page)

    assert len(shown) > 20, "the pattern no longer fits the page"
    assert unannounced(shown - listed(ROOT, page)) == []


def test_the_values_of_the_chart_stay(released):
    def values(tree):
        sections = yaml.safe_load((tree / "deploy/chart/values.yaml").read_text())
        return {("values", f"{name}.{key}") for name, section in sections.items() for key in section}

    assert unannounced(values(released) - values(ROOT)) == []


def exists(name):
    try:
        pkgutil.resolve_name(name)
    except ImportError, AttributeError:
        return False
    return True


def has_member(owner, name):
    """Return whether an object has a member, or a class gives it to its objects."""
    if hasattr(owner, name):
        return True
    return inspect.isclass(owner) and bool(re.search(rf"(?m)(^    {name}:|self\.{name}\b)", inspect.getsource(owner)))


def test_python_names_stay(released):
    files = [released / "README.md", *released.glob("docs/**/*.md"), *released.glob("examples/**/*.py")]
    manual = "\n".join(path.read_text() for path in files)
    imports = re.findall(r"(?m)^ *from (vcsched[\w.]*) import ([\w, ]+)", manual)
    names = {f"{module}.{name}" for module, members in imports for name in re.findall(r"\w+", members)}
    names |= set(re.findall(r"`(vcsched\.[\w.]+)`", (released / "docs/reference/api.md").read_text()))
    members = {("ssn", name) for name in re.findall(r"\bssn\.(\w+)", manual)}
    owners = [(name, getattr(module, name)) for module in (api, client) for name in module.__all__]  # both have a Job
    members |= {(owner, name) for owner, name in re.findall(r"`([A-Z]\w+)\.(\w+)", manual) if owner in dict(owners)}
    owners.append(("ssn", SessionWorld().open()))

    lost = {("import", name) for name in names if not exists(name)}
    lost |= members - {
        (of, name) for of, name in members for each, owner in owners if each == of and has_member(owner, name)
    }

    assert min(len(names), len(members)) > 10
    assert unannounced(lost) == []
