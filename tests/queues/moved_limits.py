"""A pytest plugin that repeats a test of a limit in other layouts of queues, where its result must be the same.

A test that is marked `limit` states capabilities on the queues of its jobs, and runs three times:

    own                        as it is written
    parent                     each capability is on a new parent, and `capacity` runs with a hierarchy
    parent-without-hierarchy   each queue has a parent that may use nothing, and the configuration ignores parents

`limit(parent=False)` leaves out the second run. It is for tests that need the shares of `proportion`, or that read what
a Queue itself states.
"""

import copy
import re
from dataclasses import replace
from functools import partialmethod

import pytest

from tests.queues.layouts import FLAT, OWN, PARENT
from tests.support.harness import SessionWorld, configuration_of
from tests.support.workloads.world import WorkloadWorld
from vcsched.queues.limits import ENFORCING_PLUGINS

_ABOVE = "above-"
_NOTHING = {"cpu": "1m", "memory": "1", "pods": "0", "nvidia.com/gpu": "0"}
_HIERARCHY = "{actions: allocate, tiers: [{plugins: [{name: capacity, enableHierarchy: true}]}]}"


def pytest_generate_tests(metafunc):
    if mark := metafunc.definition.get_closest_marker("limit"):
        layouts = [OWN, PARENT, FLAT] if mark.kwargs.get("parent", True) else [OWN, FLAT]
        metafunc.parametrize("moved_limits", layouts, indirect=True)


@pytest.fixture(autouse=True)
def moved_limits(request):
    """Rewrite each Queue on its way to the scheduler."""
    if getattr(request, "param", OWN) == OWN:
        return
    monkeypatch = request.getfixturevalue("monkeypatch")
    init, why = SessionWorld.__init__, SessionWorld.why
    rewrite = _with_limit_on_parent if request.param == PARENT else _with_unused_parent

    def made(world, *args, **kwargs):
        init(world, *args, **kwargs)
        if request.param == PARENT:
            world._conf = _with_hierarchy(world._conf)

    def rewritten(world, upsert, objects):
        upsert(world, [new for obj in objects for new in (rewrite(world, obj) if obj["kind"] == "Queue" else [obj])])

    monkeypatch.setattr(SessionWorld, "__init__", made)
    for kind in SessionWorld, WorkloadWorld:
        monkeypatch.setattr(kind, "upsert", partialmethod(rewritten, kind.upsert))
    monkeypatch.setattr(SessionWorld, "why", lambda *args: re.sub(rf"{_ABOVE}(\S+) \(above \1\)", r"\1", why(*args)))


def _with_hierarchy(conf):
    (tree,) = configuration_of(_HIERARCHY).entries()
    if conf.is_hierarchical("capacity"):
        return conf

    def changed(entry):
        return replace(entry, name=tree.name, enabled=tree.enabled) if entry.name in ENFORCING_PLUGINS else entry

    return replace(conf, tiers=tuple(replace(tier, plugins=tuple(map(changed, tier.plugins))) for tier in conf.tiers))


def _with_limit_on_parent(world, queue):
    name, spec = queue["metadata"]["name"], queue["spec"]
    root = [] if "root" in world.cache.cluster_state.queues else [_like(queue, "root", {"weight": 1})]
    if name == "root" or not spec.get("capability"):
        return [*root, queue]
    below = {key: value for key, value in spec.items() if key != "capability"} | {"parent": _ABOVE + name}
    return [*root, _like(queue, _ABOVE + name, spec), queue | {"spec": below}]


def _with_unused_parent(world, queue):
    if queue["spec"].get("parent") or queue["metadata"]["name"] == "root" or world._conf.is_hierarchical("capacity"):
        return [queue]
    parent = _like(queue, "unused", {"weight": 1, "capability": _NOTHING})
    return [parent, queue | {"spec": queue["spec"] | {"parent": "unused"}}]


def _like(queue, name, spec):
    metadata = {"name": name, "uid": name, "resourceVersion": queue["metadata"].get("resourceVersion", "")}
    return queue | {"metadata": metadata, "spec": copy.deepcopy(spec), "status": {"state": "Open"}}
