"""Baselines that are named by their version."""

import subprocess

import click
import pytest

from benchmarks import baseline
from benchmarks.releases import COMMITS, LAST_RELEASE, name_of


def test_a_version_is_unpacked_from_its_commit_if_the_clone_has_that(tmp_path, monkeypatch):
    git = ["git", "-C", tmp_path, "-c", "user.name=test", "-c", "user.email=test@example.com"]
    (tmp_path / "file").write_text("released")
    for command in ("init", "add file", "commit --no-gpg-sign -m release", "rev-parse --short HEAD"):
        printed = subprocess.check_output([*git, *command.split()], text=True)
    monkeypatch.setattr(baseline, "HERE", tmp_path / "benchmarks")
    monkeypatch.setitem(COMMITS, "9.0.0", printed.strip())

    tree = baseline.checkout("9.0.0", tmp_path / "trees")

    assert (name_of(tree.name), (tree / "file").read_text()) == ("9.0.0", "released")
    with pytest.raises(click.BadParameter, match="in this clone's history"):
        baseline.checkout(LAST_RELEASE, tmp_path / "trees")
