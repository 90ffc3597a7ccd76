"""Finds the programs that some tests need beside Python, such as helm, kubectl and Prometheus."""

import os
import shutil
from pathlib import Path

import pytest

TOOLS = Path(__file__).parents[2] / "build" / "tools"
INSTALLED_BY_CI = (TOOLS / "conda" / "bin", TOOLS / "usr" / "bin")
REQUIRED = "VCSCHED_REQUIRE_PROGRAMS"


def program(name):
    """Return the path of a program: from VCSCHED_TEST_TOOLS, KUBEBUILDER_ASSETS, build/tools or PATH, in this order.

    A missing program skips the test. With VCSCHED_REQUIRE_PROGRAMS, which `.ci/run` sets, it fails the test.
    """
    given = [os.environ.get(variable) for variable in ("VCSCHED_TEST_TOOLS", "KUBEBUILDER_ASSETS")]
    folders = [*given, *map(str, INSTALLED_BY_CI), os.environ.get("PATH")]
    if found := shutil.which(name, path=os.pathsep.join(filter(None, folders))):
        return found
    if os.environ.get(REQUIRED):
        pytest.fail(f"{name} is not installed, and {REQUIRED} is set; add it to PATH", pytrace=False)
    pytest.skip(f"needs {name}")
