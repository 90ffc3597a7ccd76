"""Answers `/configuration`: the scheduler.conf in force, as far as a replay needs it.

The text is generated from what the scheduler has parsed, because the file may have passwords: in `metrics`, in an
extender's URL, in a custom plugin's arguments, or in a comment.
"""

from collections.abc import Mapping
from typing import Any

import yaml

from vcsched.cache.cache import SchedulerCache
from vcsched.conf.compat import SWITCHES
from vcsched.conf.configuration import PluginEntry
from vcsched.formats import ANSWER
from vcsched.scheduler import Scheduler

_EXTENDER = "extender"


def configuration(_cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> dict[str, Any]:
    """Return the configuration's `text`, and the names of the plugins that are `leftOut` of it.

    An extender is always left out, as a replay must not call it. So are custom plugins, unless the caller sees all
    namespaces.
    """
    conf = scheduler.configuration
    names = {entry.name for entry in conf.entries()}
    left_out = {name for name in names if args["hidden"] and not scheduler.registry.is_built_in(name)}
    left_out |= names & {_EXTENDER}
    switches = {each.key: getattr(conf.compatibility, each.field) for each in SWITCHES}
    document = {
        "actions": ", ".join(conf.actions),
        "tiers": [
            {"plugins": [_written(each) for each in tier.plugins if each.name not in left_out]} for tier in conf.tiers
        ],
        "configurations": [{"name": name, "arguments": dict(given)} for name, given in conf.configurations.items()],
        "compatibility": {"profile": conf.compatibility.profile, **switches},
    }
    return {"formatVersion": ANSWER, "text": yaml.safe_dump(document, sort_keys=False), "leftOut": sorted(left_out)}


def _written(entry: PluginEntry) -> dict[str, Any]:
    return {"name": entry.name, **entry.enabled, "arguments": dict(entry.arguments)}
