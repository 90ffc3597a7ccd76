"""The image has what the package asks for, and says what it is."""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from importlib.metadata import packages_distributions
from pathlib import Path
from shutil import copy, copytree

import pytest
from click.testing import CliRunner

from tests.docs.generated import ROOT
from vcsched.cli.main import main


def names(lines: list[str]) -> set[str]:
    """The packages that these requirements begin with."""
    return {match.group().lower() for line in lines if (match := re.match(r"[\w.-]+", line))}


def test_every_dependency_is_locked() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    locked = (ROOT / "deploy" / "requirements.txt").read_text().splitlines()

    assert names(project["dependencies"]) - names(locked) == set()


TRAINING = """
import sys
before = set(sys.modules)
from benchmarks.campus import training
assert all(training.play(conf, scale=0.01, quiet=1)[0] for conf in training.configurations())
print(*{name.partition(".")[0] for name in set(sys.modules) - before})
"""


def test_the_compiler_can_be_trained_with_what_the_build_has(tmp_path: Path) -> None:
    dockerfile = (ROOT / "deploy" / "Dockerfile").read_text()
    for line in re.findall(r"(?m)^COPY (?!--from)(.*)", dockerfile):
        *sources, target = line.split()
        for source in sources:
            place = tmp_path / target / Path(source).name if target.endswith("/") else tmp_path / target
            place.parent.mkdir(exist_ok=True)
            (copytree if (ROOT / source).is_dir() else copy)(ROOT / source, place)

    used = subprocess.check_output([sys.executable, "-c", TRAINING], cwd=tmp_path, text=True).split()

    locked = names((ROOT / "deploy" / "requirements.txt").read_text().splitlines())
    packages = {
        each.replace("_", "-") for name, found in packages_distributions().items() if name in used for each in found
    }
    assert "numpy" in packages
    assert names(list(packages)) - locked <= {"vcsched"}


def test_the_version_says_what_was_built(monkeypatch: pytest.MonkeyPatch) -> None:
    dockerfile = (ROOT / "deploy" / "Dockerfile").read_text()
    for name in re.findall(r"VCSCHED_(\w+)=\$\1", dockerfile):
        monkeypatch.setenv(f"VCSCHED_{name}", f"<{name}>")

    assert CliRunner().invoke(main, ["--version"]).output == "vcsched <VERSION>, built <DATE> from <REVISION>\n"
