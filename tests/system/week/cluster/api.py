"""The storage of the embedded API server, as the stand-ins use it."""

from collections import defaultdict, deque

from vcsched.kube.merge_patch import merge_patch
from vcsched.simulator.storage import admission
from vcsched.simulator.storage.registry import Registry
from vcsched.simulator.storage.store import Store

VOLCANO = "scheduling.volcano.sh/v1beta1"


class Api:
    """Reads, writes and watches. A stored object never changes: each write makes a new version."""

    def __init__(self, clock, seed):
        self.registry = Registry(Store(history=2000), seed, clock)
        self.registry.store.listeners.append(self._deliver)
        self._watchers = defaultdict(list)
        self._undelivered = deque()
        self.version = 0  # counts changes, except for the heartbeat in Cluster Autoscaler's ConfigMap

    def list(self, api_version, kind):
        """Return the objects of a kind, by "namespace/name" or by name."""
        table = self.registry.store.table(self.registry.by_kind[api_version, kind].table)
        return {key: version.obj for key, version in table.objects.items()}

    def get(self, api_version, kind, name, namespace=""):
        return self.registry.get(self.registry.by_kind[api_version, kind], namespace, name).obj

    def create(self, obj):
        resource, namespace, _ = self._address(obj)
        return self.registry.create(resource, namespace, obj).obj

    def patch(self, obj, patch):
        self.registry.update(*self._address(obj), lambda old: merge_patch(old, patch), patch=True)

    def set_status(self, obj, conditions=None, reason="", **fields):
        """Merge fields into a status. `conditions` maps the types of conditions to their new status."""

        def change(old):
            status = merge_patch(old.get("status", {}), fields)
            for kind, value in (conditions or {}).items():
                new = admission.condition(kind, value, self.registry.now(), reason=reason)
                status = status | {"conditions": admission.set_condition(status.get("conditions", []), new)}
            return old | {"status": status}

        self.registry.update(*self._address(obj), change, subresource="status")

    def delete(self, obj, **options):
        self.registry.delete(*self._address(obj), options)

    def watch(self, api_version, kind, watcher):
        """Call `watcher(old, new)` at each change, with None for a version that does not exist.

        A watcher's own writes are delivered after it has returned, so that all watchers see the same order.
        """
        self._watchers[self.registry.by_kind[api_version, kind].table].append(watcher)

    def _deliver(self, table, change):
        self.version += table.name != "configmaps"
        self._undelivered.append((table, change))
        if len(self._undelivered) > 1:
            return
        while self._undelivered:
            table, change = self._undelivered[0]
            for watcher in self._watchers[table.name]:
                watcher(change.old and change.old.obj, None if change.type == "DELETED" else change.version.obj)
            self._undelivered.popleft()

    def _address(self, obj):
        meta = obj["metadata"]
        return self.registry.by_kind[obj["apiVersion"], obj["kind"]], meta.get("namespace", ""), meta.get("name")
