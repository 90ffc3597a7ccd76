"""Adds a test's own plugin to a world."""

from tests.support.harness import SessionWorld
from vcsched.conf.arguments import Arguments
from vcsched.framework.combining import Opening
from vcsched.framework.faults import Faults
from vcsched.framework.plugin import Plugin


def with_plugin(world: SessionWorld, kind: type[Plugin]) -> tuple[Opening, Plugin]:
    """Put a plugin before those of the configuration."""
    entry = Opening(kind.name, -1, lambda switch: True), kind(Arguments())
    world.scheduler.plugins.insert(0, entry)
    world.scheduler.faults = Faults((opening.plugin, plugin) for opening, plugin in world.scheduler.plugins)
    world.cache.cluster_state.object_faults.culprit = world.scheduler.faults.culprit
    return entry
