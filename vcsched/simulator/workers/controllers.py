"""The stand-in for kube-controller-manager, which reconciles ReplicaSets, Deployments, StatefulSets and Jobs.

Each kind has a module whose `settle` function reconciles one object and returns its status. This module calls `settle`
whenever the object changes, or something that the object owns.
"""

import asyncio
import logging
from collections.abc import Callable, Mapping

from vcsched.simulator.storage.errors import ApiError
from vcsched.simulator.storage.registry import PODS, Registry, key_of
from vcsched.simulator.storage.resources import BY_PLURAL, Resource
from vcsched.simulator.storage.store import Change, Obj, Table
from vcsched.simulator.workers import deployments, jobs, replicas, stateful_sets
from vcsched.simulator.workers.owners import Owners

logger = logging.getLogger(__name__)
_TICK_S = 0.05

Settle = Callable[[Registry, Obj, Callable[[], list[Obj]]], Obj]
"""A function that reconciles an object, such as a Job, and returns its new status.

Its arguments are the registry, the object, and a function that returns the pods or ReplicaSets that the object owns.
"""

_KINDS: Mapping[Resource, Settle] = {
    BY_PLURAL["apps", "v1", "replicasets"]: replicas.settle,
    BY_PLURAL["apps", "v1", "deployments"]: deployments.settle,
    BY_PLURAL["apps", "v1", "statefulsets"]: stateful_sets.settle,
    jobs.JOBS: jobs.settle,
}


class Controllers:
    """Runs the simulated controllers of ReplicaSets, Deployments, StatefulSets and Jobs."""

    def __init__(self, registry: Registry, owners: Owners) -> None:
        self._registry = registry
        self._owners = owners
        self._settle = {resource.table: settle for resource, settle in _KINDS.items()}
        self._table_of = {(resource.api_version, resource.kind): resource.table for resource in _KINDS}
        self._dirty: dict[tuple[str, str], None] = {}
        self._pods = registry.store.table(PODS.table)
        self._tracked: dict[str, None] = {}  # changed pods with the finalizer of a Job, which may be gone
        registry.store.listeners.append(self._saw)

    async def run(self) -> None:
        """Reconcile the changed objects in a loop, until cancelled."""
        while True:
            waiting, self._dirty = self._dirty, {}
            for name, key in waiting:
                table = self._registry.store.table(name)
                if key in table.objects and "deletionTimestamp" not in table.objects[key].obj["metadata"]:
                    self._bring_up_to_date(table, key)
            tracked, self._tracked = self._tracked, {}
            for key in tracked:
                if key in self._pods.objects:
                    jobs.release_if_orphaned(self._registry, self._pods.objects[key].obj)
            await asyncio.sleep(_TICK_S)

    def _saw(self, table: Table, change: Change) -> None:
        if table.name in self._settle and change.type != "DELETED":
            self._dirty[table.name, change.version.key] = None
        if table is self._pods and jobs.is_tracked(change.version.obj):
            self._tracked[change.version.key] = None
        meta = change.version.obj["metadata"]
        for owner in meta.get("ownerReferences") or ():
            name = self._table_of.get((owner.get("apiVersion", ""), owner.get("kind", "")))
            if name is not None:
                self._dirty[name, key_of(meta.get("namespace", ""), owner["name"])] = None

    def _bring_up_to_date(self, table: Table, key: str) -> None:
        owner = table.objects[key].obj
        uid = owner["metadata"]["uid"]
        kind = "ReplicaSet" if owner["kind"] == "Deployment" else "Pod"

        def owned() -> list[Obj]:  # a Job may own a Service, too
            return [obj for obj in self._owners.of(uid) if obj["kind"] == kind]

        try:
            status = self._settle[table.name](self._registry, owner, owned)
        except ApiError:
            self._dirty[table.name, key] = None  # for example the namespace goes away: look again
            return
        except (AttributeError, LookupError, TypeError, ValueError) as error:  # a real API server would have refused it
            logger.warning("%s %s is skipped, since it is not valid: %r", owner["kind"], key, error)
            return
        status["observedGeneration"] = owner["metadata"].get("generation", 1)
        if owner.get("status") != status:
            self._registry.store.put(table, key, {**owner, "metadata": dict(owner["metadata"]), "status": status})
