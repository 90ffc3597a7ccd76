"""The HyperNode controller: discovers the topology from node labels, and counts members (spec 08 §4.1, §4.2)."""

import asyncio
import hashlib
import logging
from collections.abc import Collection, Iterable, Mapping

import msgspec
import yaml

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.objects import INVALID_SPEC, Note, Obj, at, is_name, labels_of, name_of, picked
from vcsched.controllers.pods import Pods
from vcsched.controllers.settings import Settings
from vcsched.controllers.watches import PartialObjectWatch, Reflection
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys, yaml_text
from vcsched.kube.http.errors import ApiError
from vcsched.kube.nesting import without_nulls
from vcsched.kube.objects import Node
from vcsched.kube.objects.base import LabelSelector, Wire, part
from vcsched.model.rules.patterns import compile_pattern
from vcsched.model.rules.selectors import compile_label_selector

log = logging.getLogger(__name__)

CONF_KEY = "volcano-controller.conf"
_SOURCE = "label"
_DISCOVERY = "(discovery)"  # the key of the discovery in the work queue; no object can have this name
_POLL_S = 5.0  # the ConfigMap is read by name, which needs no right to list ConfigMaps
_GATHER_S = 1.0  # changes of nodes within this time share one pass

Topologies = dict[str, list[str]]
"""Name of a topology type -> its node label keys, from tier 1 upwards."""


class _Level(Wire, frozen=True, kw_only=True):
    node_label: str


class _Config(Wire, frozen=True, kw_only=True):
    network_topology_types: dict[str, tuple[_Level, ...]] | None = None


class _Source(Wire, frozen=True, kw_only=True):
    source: str = ""
    enabled: bool = False
    config: _Config = part(_Config)


class _Conf(Wire, frozen=True, kw_only=True):
    network_topology_discovery: tuple[_Source, ...] = ()


def read_conf(text: str) -> tuple[Topologies | None, list[str]]:
    """Parse the discovery configuration.

    Return the topology types (None if discovery is off or unusable), and warnings about what was ignored.
    """
    try:
        conf = msgspec.convert(without_nulls(yaml.load(text, yaml_text.Loader) or {}), _Conf)
    except (yaml.YAMLError, msgspec.ValidationError, RecursionError) as error:
        return None, [" ".join(str(error).split())]
    topologies: Topologies = {}
    problems = []
    for source in conf.network_topology_discovery:
        if source.enabled and source.source != _SOURCE:
            problems.append(f"source {source.source!r} is not supported; use {_SOURCE!r}")
        elif source.enabled:
            for name, levels in (source.config.network_topology_types or {}).items():
                labels = [level.node_label for level in levels]
                if len(name) > 20 or not is_name(_clean(name)):
                    problems.append(f"type {name!r} is ignored; its name must be a DNS label of 20 characters at most")
                elif len(set(labels)) != len(labels) or len(labels) < 2:
                    problems.append(f"type {name!r} is ignored; it needs two or more different nodeLabel keys")
                else:
                    topologies[_clean(name)] = labels[-2::-1]
    return topologies or None, problems


def discover(topologies: Topologies, nodes: Mapping[str, Obj], existing: Iterable[Obj]) -> dict[str, Obj]:
    """Return the HyperNodes that the labels of the nodes describe, by name.

    HyperNodes that already exist keep their names.
    """
    known = {
        (name_of(one).rpartition("-")[0], key, value): name_of(one)
        for one in sorted(existing, key=name_of, reverse=True)
        for key, value in labels_of(one).items()
    }
    taken = set(known.values())
    found: dict[str, Obj] = {}
    members: dict[str, set[str]] = {}
    for topology, levels in topologies.items():
        for member in sorted(nodes):
            labels = labels_of(nodes[member])
            for tier, key in enumerate(levels, 1):
                if not labels.get(key):
                    break
                identity = f"hypernode-{topology}-tier{tier}", key, labels[key]
                if identity not in known:
                    known[identity] = _new_name(identity, taken)
                name = known[identity]
                if name not in found:
                    meta = {"name": name, "labels": {key: labels[key], keys.TOPOLOGY_SOURCE: _SOURCE}}
                    found[name] = {"metadata": meta, "spec": {"tier": tier, "tierName": key}}
                members.setdefault(name, set()).add(member)
                member = name
    for name, one in found.items():
        kind = "Node" if one["spec"]["tier"] == 1 else "HyperNode"
        one["spec"]["members"] = [
            {"type": kind, "selector": {"exactMatch": {"name": n}}} for n in sorted(members[name])
        ]
    return found


def node_count(hypernode: Obj, nodes: Mapping[str, Obj]) -> int:
    """Return how many distinct members a HyperNode's selectors match. Raises ValueError."""
    names = set()
    for member in at(hypernode, "spec", "members") or ():
        if name := at(member, "selector", "exactMatch", "name"):
            names.add(name)
        elif member.get("type") != "Node":
            continue
        elif pattern := at(member, "selector", "regexMatch", "pattern"):
            names.update(filter(compile_pattern(pattern), nodes))
        elif (selector := at(member, "selector", "labelMatch")) is not None:
            rule = compile_label_selector(msgspec.convert(selector, LabelSelector))
            names.update(name for name, node in nodes.items() if rule.matches(labels_of(node)))
    return len(names)


def pattern_flaw(hypernode: Obj) -> str:
    """Return why a member's regular expression is invalid, or ""."""
    for member in at(hypernode, "spec", "members") or ():
        try:
            compile_pattern(at(member, "selector", "regexMatch", "pattern") or "")
        except ValueError as error:
            return f"member regexMatch pattern is invalid: {error}"
    return ""


def _clean(name: str) -> str:
    return name.lower().replace("_", "-")


def _new_name(identity: tuple[str, str, str], taken: set[str]) -> str:
    digest = hashlib.sha256("\n".join(identity).encode()).hexdigest()
    name = next(name for length in range(5, 65) if (name := f"{identity[0]}-{digest[:length]}") not in taken)
    taken.add(name)
    return name


def _matches_nodes(hypernode: Obj) -> bool:
    members: Collection[Obj] = at(hypernode, "spec", "members") or ()
    return any(not at(member, "selector", "exactMatch") for member in members)


class HyperNodeController:
    """Creates HyperNodes from node labels, and writes the node count of every HyperNode.

    The watch of nodes starts only when discovery is configured, or a HyperNode selects nodes by pattern or label.
    """

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._hypernodes = cluster.stores[kinds.HYPER_NODE]
        self._work = WorkQueue("hypernode", self._reconcile)
        self._topologies: Topologies | None = None
        self._outlines = PartialObjectWatch(Node)
        self._reflection = Reflection(cluster.client, self._outlines)
        self._needs_nodes = asyncio.Event()
        self._matching: set[str] = set()  # HyperNodes whose count depends on the nodes
        self._outlines.store.subscribe(self._node_changed)
        self._hypernodes.subscribe(self._hypernode_changed)

    async def run(self) -> None:
        await asyncio.gather(self._work.run(self._settings.workers), self._follow_conf(), self._watch_nodes())

    async def _watch_nodes(self) -> None:
        await self._needs_nodes.wait()
        await self._reflection.run()

    async def _nodes(self) -> Mapping[str, Obj]:
        self._needs_nodes.set()
        await self._reflection.synced.wait()
        return self._outlines.store.objects

    async def _follow_conf(self) -> None:
        key = f"{self._settings.namespace}/{self._settings.configmap}"
        applied = logged = ""
        while True:
            try:
                conf = await self._cluster.get(kinds.CONFIG_MAP, key)
            except ApiError as error:
                if str(error) != logged:
                    log.warning("cannot read ConfigMap %s: %s", key, logged := str(error))
            else:
                text = at(conf, "data", CONF_KEY) or ""
                if text != applied:
                    applied = text
                    self._topologies, problems = read_conf(text)
                    for problem in problems:
                        log.warning("ConfigMap %s, %s: %s", key, CONF_KEY, problem)
                        self._cluster.record(kinds.CONFIG_MAP, conf or {}, Note("InvalidConfiguration", problem))
                    self._work.add(_DISCOVERY)
            await asyncio.sleep(_POLL_S)

    def _node_changed(self, old: Obj | None, new: Obj | None) -> None:
        if old is None or new is None or labels_of(old) != labels_of(new):
            for key in (_DISCOVERY, *self._matching):
                self._work.add(key, _GATHER_S)

    def _hypernode_changed(self, old: Obj | None, new: Obj | None) -> None:
        name = name_of(new or old or {})
        self._matching.discard(name)
        if new is not None and _matches_nodes(new):
            self._matching.add(name)
        self._work.add(name)
        if labels_of(old).get(keys.TOPOLOGY_SOURCE) == _SOURCE and at(old, "spec") != at(new, "spec"):
            self._work.add(_DISCOVERY, _GATHER_S)

    async def _reconcile(self, name: str) -> None:
        if name == _DISCOVERY:
            await self._discover()
        elif (hypernode := self._hypernodes.get(name)) is None:
            return
        elif why := pattern_flaw(hypernode):
            self._cluster.record(kinds.HYPER_NODE, hypernode, Note(INVALID_SPEC, why))
        else:
            count = node_count(hypernode, await self._nodes() if _matches_nodes(hypernode) else {})
            if count != at(hypernode, "status", "nodeCount"):
                await self._cluster.patch(kinds.HYPER_NODE, hypernode, {"status": {"nodeCount": count}}, "status")

    async def _discover(self) -> None:
        if (topologies := self._topologies) is None:
            return
        nodes = await self._nodes()
        ours = {
            name: one
            for name, one in self._hypernodes.objects.items()
            if labels_of(one).get(keys.TOPOLOGY_SOURCE) == _SOURCE
        }
        wanted = discover(topologies, nodes, ours.values())
        for name, one in sorted(wanted.items(), key=lambda item: item[1]["spec"]["tier"]):  # children first
            if name not in ours:
                await self._cluster.ensure(kinds.HYPER_NODE, one)
            elif picked(ours[name]["spec"], one["spec"]) != one["spec"]:
                await self._cluster.patch(kinds.HYPER_NODE, ours[name], {"spec": one["spec"]})
        for name in ours.keys() - wanted.keys():
            if name.startswith(tuple(f"hypernode-{topology}-tier" for topology in topologies)):
                await self._cluster.delete(kinds.HYPER_NODE, ours[name])
