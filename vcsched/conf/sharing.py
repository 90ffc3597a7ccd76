"""Finds what a configuration lacks for teams that share a cluster. The chart's value for reclaim brings all of it."""

from collections.abc import Iterator
from math import inf
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.conf.configuration import Configuration

_PLUGINS = {
    "reservation": "small jobs can keep a large one from its share",
    "pdb": "reclaim ignores disruption budgets",
    "resourcequota": "jobs that share a ResourceQuota can block each other",
}


def missing_for_sharing(conf: Configuration) -> Iterator[str]:
    """Yield a sentence for each missing safeguard, which says what to add and what happens without it."""
    entries = {entry.name: entry for entry in conf.entries()}
    if not conf.reclaims:
        yield "add the action reclaim after allocate, or a team gets its share back only as other teams' jobs end"
    if "gangreclaim" not in conf.actions and "gang" in entries and entries["gang"].is_enabled("enableReclaimable"):
        yield "set enableReclaimable: false on the plugin gang, or a gang keeps what it has borrowed"
    if conf.protection_limit_s == inf:
        yield "give reclaim the argument protectionLimit: 1h, or a user can make borrowed GPUs unevictable"
    if entries.keys().isdisjoint(("proportion", "capacity")) and not conf.is_hierarchical("drf"):
        yield "add the plugin proportion, or queues have no shares"
    for name, consequence in _PLUGINS.items():
        if name not in entries:
            yield f"add the plugin {name}, or {consequence}"
    if "fairshare" not in entries or entries["fairshare"].arguments.get("fairshare.tenants", "") != "users":
        yield "add the plugin fairshare before drf, with fairshare.tenants: users, or one user can hold up all others"
    if conf.compatibility.ignores_allowed_namespaces:
        yield "turn off the switch ignoresAllowedNamespaces, or every team can use every queue"
