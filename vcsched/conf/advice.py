"""Finds settings in a parseable configuration that the author probably did not intend.

Two of the findings make the configuration invalid:

- proportion and a hierarchical drf in one tier, which Volcano rejects too;
- an unknown plugin, since a misspelt `proportion` would remove all quotas.

Spec 02 §6.3 and W21, spec 04 §1, spec 05 §2.
"""

from collections.abc import Collection, Iterator
from itertools import chain
from typing import TYPE_CHECKING

from vcsched.conf import load_source
from vcsched.conf.action_arguments import DECLARE
from vcsched.conf.findings import Finding, did_you_mean

if TYPE_CHECKING:
    from vcsched.conf.configuration import Configuration, PluginEntry, Tier

_CONFLICT = "proportion and drf with hierarchy enabled conflicts"


def advise(
    configuration: Configuration,
    known_actions: Collection[str] | None,
    known_plugins: Collection[str] | None,
) -> Iterator[Finding]:
    """Yield all findings about a configuration's names and combinations of settings, in no particular order."""
    return chain(
        _unknown_names(configuration, known_actions, known_plugins),
        _listed_twice(configuration),
        _hierarchy_conflict(configuration),
        _queue_plugins(configuration),
        _eviction(configuration),
        _action_arguments(configuration),
        _load_source(configuration),
        _extender(configuration),
        _fairshare(configuration),
    )


def _at(entry: PluginEntry, key: str = "name") -> tuple[int, int]:
    return entry.places.get(key) or entry.places.get("name", (1, 1))


def _unknown_names(
    conf: Configuration, actions: Collection[str] | None, plugins: Collection[str] | None
) -> Iterator[Finding]:
    for entry in conf.entries():
        if not entry.name:
            yield Finding(*_at(entry), "error", "a plugin without a name; it is skipped")
        elif plugins is not None and entry.name not in plugins:
            message = f'unknown plugin "{entry.name}"{did_you_mean(entry.name, plugins)}'
            if conf.compatibility.unknown_plugins == "skip":
                yield Finding(*_at(entry), "error", f"{message}; it is skipped")
            else:
                yield Finding(*_at(entry), "error", message, refuses=True, unknown=True)
    for name in conf.configurations:
        if actions is not None and name not in actions:
            place = conf.places.get("configurations", (1, 1))
            hint = did_you_mean(name, actions)
            yield Finding(*place, "warning", f'configurations: no action is called "{name}"{hint}')


def _listed_twice(conf: Configuration) -> Iterator[Finding]:
    seen: set[str] = set()
    for entry in conf.entries():
        if entry.name and entry.name in seen:
            message = f"plugin {entry.name} is listed above; this entry is ignored"
            yield Finding(*_at(entry), "warning", message)
        seen.add(entry.name)


def _hierarchy_conflict(conf: Configuration) -> Iterator[Finding]:
    def hierarchical(tier: Tier) -> list[PluginEntry]:
        return [e for e in tier.plugins if e.name == "drf" and e.is_enabled("enableHierarchy")]

    with_proportion = [tier for tier in conf.tiers if any(e.name == "proportion" for e in tier.plugins)]
    for tier in conf.tiers:
        for entry in hierarchical(tier):
            at = _at(entry, "enableHierarchy")
            if tier in with_proportion:
                yield Finding(*at, "error", f"{_CONFLICT}; take one of them out", refuses=True)
            elif with_proportion:
                yield Finding(*at, "warning", f"{_CONFLICT}, also across tiers; take one of them out")


def _queue_plugins(conf: Configuration) -> Iterator[Finding]:
    entries = {entry.name: entry for entry in conf.entries()}
    if "capacity" in entries and "proportion" in entries:
        message = "plugins capacity and proportion both share the queues; use one of them"
        yield Finding(*_at(entries["capacity"]), "warning", message)


def _eviction(conf: Configuration) -> Iterator[Finding]:
    place = conf.places.get("actions", (1, 1))
    gang_actions = [name for name in conf.actions if name in ("gangpreempt", "gangreclaim")]
    single = [name for name in conf.actions if name in ("preempt", "reclaim")]
    if gang_actions and single:
        message = f"actions {gang_actions[0]} and {single[0]} are not meant to be used together"
        yield Finding(*place, "warning", message)
    for entry in conf.entries():
        if "preempt" in conf.actions and entry.name == "gang" and not entry.is_enabled("enablePreemptable"):
            message = "plugin gang: enablePreemptable false with action preempt lets whole gangs be evicted"
            yield Finding(*_at(entry, "enablePreemptable"), "warning", message)


def _load_source(conf: Configuration) -> Iterator[Finding]:
    for sentence in load_source.flaws(conf.metrics):
        yield Finding(*conf.places.get("metrics", (1, 1)), "warning", f"metrics: {sentence}")
    for entry in conf.entries():
        if entry.name == "usage" and not conf.metrics.get("type"):
            yield Finding(*_at(entry), "warning", "plugin usage has no effect without a source; set metrics.type")


def _extender(conf: Configuration) -> Iterator[Finding]:
    for entry in conf.entries():
        if entry.name == "extender" and not any(key.endswith("Verb") for key in entry.arguments):
            message = "plugin extender calls nothing without a verb; set one, such as extender.predicateVerb"
            yield Finding(*_at(entry), "warning", message)


def _fairshare(conf: Configuration) -> Iterator[Finding]:
    """Warn if the plugin fairshare is listed after drf, proportion or capacity, where it has little effect.

    For an order, the first plugin with a preference decides, so an earlier plugin overrides fairshare. Also, proportion
    divides the cluster when its session hook runs, before a later fairshare could influence that. The warning about
    proportion and capacity is given only if `fairshare.queueHistoryWeight` is set.
    """
    earlier: set[str] = set()
    for entry in conf.entries():
        if entry.name == "fairshare":
            between_queues = (
                {"proportion", "capacity"} if "fairshare.queueHistoryWeight" in set(entry.arguments) else ()
            )
            for name in sorted(earlier.intersection({"drf", *between_queues})):
                yield Finding(
                    *_at(entry), "warning", f"plugin fairshare has little effect after {name}; list it before"
                )
        earlier.add(entry.name)


def _action_arguments(conf: Configuration) -> Iterator[Finding]:
    messages: list[str] = []

    def report(_key: str, sentence: str) -> None:
        messages.append(sentence)

    for action in filter(DECLARE.__contains__, conf.configurations):
        args = conf.arguments_of(action).reported_to(report)
        DECLARE[action](args)
        for key in args.unasked():
            report(key, f"action {action} has no argument {key}{did_you_mean(key, args.asked())}")
    for message in messages:
        yield Finding(*conf.places.get("configurations", (1, 1)), "warning", message)
