"""The files that come with the package: the flags and configuration that the chart installs, and the examples."""

from pathlib import Path
from typing import Any, override

import click
import yaml

FOLDER = Path(__file__).parents[1] / "shipped"
CONFIGURATION = FOLDER / "volcano-scheduler.conf"
EXAMPLES = FOLDER / "examples"
WORD = "shipped"


def sharing_configuration(**reclaim: str) -> str:
    """Return the scheduler configuration that the chart installs with `custom.scheduler_reclaim_enable`.

    `reclaim` has further arguments for that action.
    """
    conf = yaml.safe_load(CONFIGURATION.read_text())
    conf["actions"] = conf["actions"].replace("allocate", "allocate, reclaim")
    conf["configurations"] = [{"name": "reclaim", "arguments": {"protectionLimit": "1h", **reclaim}}]
    first, second = (tier["plugins"] for tier in conf["tiers"])
    names = [plugin["name"] for plugin in first]
    first[names.index("gang")]["enableReclaimable"] = False
    first.insert(names.index("conformance") + 1, {"name": "pdb"})
    users = {"tenants": "users", "persistState": "true", "stateNamespace": "volcano-system"}
    fairshare = {"name": "fairshare", "arguments": {f"fairshare.{key}": value for key, value in users.items()}}
    second.insert([plugin["name"] for plugin in second].index("drf"), fairshare)
    return yaml.safe_dump(conf, sort_keys=False)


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
