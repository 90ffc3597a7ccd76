"""The files that come with the package: the configuration that `deploy/` installs, and the examples."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click

FOLDER = Path(__file__).parents[1] / "shipped"
CONFIGURATION = FOLDER / "volcano-scheduler.conf"
EXAMPLES = FOLDER / "examples"
WORD = "shipped"


class ConfigurationPath(click.Path):
    """The path of a scheduler configuration, or the word `shipped`. A file of that name is `./shipped`."""

    def __init__(self) -> None:
        super().__init__(exists=True, dir_okay=False, path_type=Path)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        return super().convert(CONFIGURATION if value == WORD else value, param, ctx)


class ConfigurationFile(click.File):
    """The same, opened; `-` is standard input."""

    def __init__(self) -> None:
        super().__init__("rb")

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        return super().convert(CONFIGURATION if value == WORD else value, param, ctx)
