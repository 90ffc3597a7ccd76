"""Configurable plugins reach only `ssn.cluster` and the sums, so that mypy can check that they change nothing."""

import re
from pathlib import Path

from vcsched import plugins

BEHIND = re.compile(r"\b_?ssn\.(cluster_state|picture|world|cache|accounting)\b")


def test_plugins_reach_nothing_that_changes_the_cluster_state() -> None:
    files = [path for path in Path(plugins.__path__[0]).rglob("*.py") if path.parent.name != "_automatic"]
    assert [path.name for path in files if BEHIND.search(path.read_text())] == []
