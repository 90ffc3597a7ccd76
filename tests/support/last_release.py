"""The files of the last release, from git."""

import click
import pytest

from benchmarks.baseline import checkout
from benchmarks.releases import LAST_RELEASE


def last_release(folder):
    """Unpack them below a folder and return their root. Skips the test in a source package or a shallow clone."""
    try:
        return checkout(LAST_RELEASE, folder)
    except click.BadParameter as error:
        pytest.skip(error.message)
