"""The files that come with the package: the flags and configuration that the chart installs, and the examples."""

from pathlib import Path
from typing import Any, override

import click
import yaml

FOLDER = Path(__file__).parents[1] / "shipped"
CONFIGURATION = FOLDER / "volcano-scheduler.conf"
EXAMPLES = FOLDER / "examples"
WORD = "shipped"


def scheduler_flags() -> list[str]:
    """Return the scheduler's arguments in a default installation.

    The arguments contain the paths and addresses used in the scheduler's pod. To run the scheduler elsewhere, append
    other values: if a flag is repeated, the last value wins.
    """
    return _container_args("scheduler-deployment.yaml")


def controllers_flags() -> list[str]:
    """Return the arguments of `vcsched controllers` in a default installation."""
    return _container_args("controllers-deployment.yaml")


def _container_args(manifest: str) -> list[str]:
    deployment = yaml.safe_load((FOLDER / manifest).read_text())
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    return list(container["args"])


class ConfigurationPath(click.Path):
    """A click type for the path of a scheduler configuration.

    The word `shipped` selects the configuration that comes with the package; write `./shipped` for a file of that name.
    """

    def __init__(self, *, allow_dash: bool = False) -> None:
        super().__init__(exists=True, dir_okay=False, allow_dash=allow_dash, path_type=Path)

    @override
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        return super().convert(CONFIGURATION if value == WORD else value, param, ctx)
