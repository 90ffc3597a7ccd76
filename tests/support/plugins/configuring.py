"""Configurations and worlds for tests of one plugin with arguments."""

import json
import re
from dataclasses import replace

from tests.support.harness import SessionWorld
from vcsched.cache.options import CacheOptions
from vcsched.features import new_cache


def conf(*tiers, actions="enqueue, allocate, backfill", **sections):
    """A configuration as text. A tier is a list of plugin names or whole entries."""
    plugins = [[{"name": each} if isinstance(each, str) else each for each in tier] for tier in tiers]
    return json.dumps({"actions": actions, "tiers": [{"plugins": tier} for tier in plugins], **sections})


def entry(name, arguments=None, **switches):
    return {"name": name, "arguments": arguments or {}, **switches}


class WorldWithOptions(SessionWorld):
    """A world whose cache has the options that flags and feature gates would give it."""

    def __init__(self, *args, **options):
        self._options = replace(CacheOptions(), **options)
        super().__init__(*args)

    def _know_nothing(self):
        super()._know_nothing()
        self.cache = new_cache(options=self._options, clock=lambda: self.now, steady=lambda: self.now)


def warnings_in(caplog):
    return [record.getMessage() for record in caplog.records if record.levelname == "WARNING"]


def without_stored_usage(text):
    """Return a configuration whose `fairshare` does not wait for its ConfigMap, which a world in memory lacks."""
    return re.sub(r"""(fairshare.persistState: )["']true["']""", r"\1'false'", text)
