"""The image has what the package asks for, and says what it is."""

import os
import re
import subprocess
import sys
import tomllib
from fnmatch import fnmatch
from functools import partial
from pathlib import Path
from shutil import copy, copytree
from zipfile import ZipFile

import pytest
from click.testing import CliRunner
from packaging.requirements import Requirement

from tests.docs.generated import ROOT
from vcsched.cli.main import main


def names(lines: list[str]) -> set[str]:
    """The packages that these requirements begin with."""
    return {match.group().lower() for line in lines if (match := re.match(r"[\w.-]+", line))}


def test_every_dependency_is_locked() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    locked = (ROOT / "deploy" / "requirements.txt").read_text().splitlines()

    assert names(project["dependencies"]) - names(locked) == set()


def test_the_image_and_the_package_follow_the_python_version_file() -> None:
    version = (ROOT / ".python-version").read_text().strip()
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]

    assert project["requires-python"] == f">={version}"
    assert f"ARG BASE=python:{version}-slim" in (ROOT / "deploy" / "Dockerfile").read_text().splitlines()
    assert requirement("cel-expr-python").marker.evaluate({"python_version": version, "platform_machine": "x86_64"})


def requirement(name: str) -> Requirement:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    return next(each for each in map(Requirement, project["dependencies"]) if each.name == name)


def test_the_versions_of_kubernetes_that_other_packages_get_are_allowed() -> None:
    assert list(requirement("kubernetes").specifier.filter(["35.0.0", "36.0.0", "36.0.3"])) == ["35.0.0", "36.0.3"]


@pytest.mark.parametrize(
    ("python", "machine", "has_wheel"),
    [("3.14", "x86_64", True), ("3.14", "aarch64", True), ("3.14", "arm64", True), ("3.15", "x86_64", False),
     ("3.14", "ppc64le", False)],
)  # fmt: skip
def test_the_cel_runtime_is_required_where_it_has_a_wheel(python: str, machine: str, has_wheel: bool) -> None:
    marker = requirement("cel-expr-python").marker

    assert marker.evaluate({"python_version": python, "platform_machine": machine}) == has_wheel


@pytest.mark.slow
def test_the_plain_wheel_builds_from_what_the_dockerfile_copies(tmp_path: Path) -> None:
    dockerfile = (ROOT / "deploy" / "Dockerfile").read_text()
    stage = dockerfile[: dockerfile.rindex("\nFROM ")]
    not_ignored = (ROOT / "deploy" / "Dockerfile.dockerignore").read_text().splitlines()[1:]
    for line in re.findall(r"(?m)^COPY (?!--from)(.*)", stage):
        *sources, target = line.split()
        for source in sources:
            assert any(fnmatch(f"!{source}", exception) for exception in not_ignored), source
            place = tmp_path / target / Path(source).name if target.endswith("/") else tmp_path / target
            place.parent.mkdir(exist_ok=True)
            (partial(copytree, symlinks=True) if (ROOT / source).is_dir() else copy)(ROOT / source, place)

    build = [sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "--no-index", "."]
    subprocess.run(build, cwd=tmp_path, env={**os.environ, "VCSCHED_COMPILE": "0", "CC": "false"}, check=True)

    [wheel] = tmp_path.glob("vcsched-*-py3-none-any.whl")
    session = "vcsched/framework/session.py"
    assert ZipFile(wheel).read(session) == (ROOT / session).read_bytes()
    for linked in filter(Path.is_file, (ROOT / "vcsched" / "shipped").iterdir()):
        assert ZipFile(wheel).read(f"vcsched/shipped/{linked.name}") == linked.read_bytes()


def test_the_version_says_what_was_built(monkeypatch: pytest.MonkeyPatch) -> None:
    dockerfile = (ROOT / "deploy" / "Dockerfile").read_text()
    for name in re.findall(r"VCSCHED_(\w+)=\$\1", dockerfile):
        monkeypatch.setenv(f"VCSCHED_{name}", f"<{name}>")

    assert CliRunner().invoke(main, ["--version"]).output == "vcsched <VERSION>, built <DATE> from <REVISION>\n"
