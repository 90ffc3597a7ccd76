"""The scheduler's configuration in the matrix: the shipped one, plus what a row or a column needs."""

import json
from collections.abc import Iterable
from functools import cache

import yaml

from vcsched.cli.shipped import CONFIGURATION
from vcsched.conf.configuration import Configuration
from vcsched.conf.reader import parse
from vcsched.simulator.fragments import Obj


def configuration(
    *,
    evicts: str = "",
    shares: str = "proportion",
    plugins: Iterable[Obj] = (),
    lends: bool = False,
    reclaims_gangs: bool = False,
    arguments: Obj | None = None,
) -> Configuration:
    """Return the shipped configuration with the actions `evicts` before `backfill`, the plugin or entry `shares` in
    place of `proportion`, and further `plugins` at the end of the last tier. `lends` allows guests,
    `reclaims_gangs` lets `reclaim` take whole gangs, and `arguments` are those of the action `evicts`."""
    return _configuration(evicts, shares, json.dumps(list(plugins)), lends, reclaims_gangs, json.dumps(arguments))


@cache
def _configuration(
    evicts: str, shares: str, plugins_json: str, lends: bool, reclaims_gangs: bool, arguments_json: str
) -> Configuration:
    document = yaml.safe_load(CONFIGURATION.read_text())
    if evicts:
        document["actions"] = document["actions"].replace("backfill", f"{evicts}, backfill")
    last_tier = document["tiers"][-1]["plugins"]
    last_tier[last_tier.index({"name": "proportion"})] = yaml.safe_load(shares) if "{" in shares else {"name": shares}
    last_tier += json.loads(plugins_json)
    if lends:
        first_tier = document["tiers"][0]["plugins"]
        first_tier[first_tier.index({"name": "reservation"})]["arguments"] = {"lend": True}
    if reclaims_gangs:
        next(each for each in document["tiers"][0]["plugins"] if each["name"] == "gang")["enableReclaimable"] = False
    if arguments := json.loads(arguments_json):
        document["configurations"] = [{"name": evicts, "arguments": arguments}]
    return parse(yaml.safe_dump(document))
