"""Volcano's Command objects, by which `vcctl` asks for an action on a vcjob or a Queue (spec 08 §2.5, 09 §4).

A Command is deleted only after its action has been written, so a crash cannot lose the action.
"""

from collections.abc import Callable

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.objects import Obj, at, created_s, is_deleting, is_name, namespace_of, refers_to, uid_of
from vcsched.controllers.store import Index, oldest_first
from vcsched.kube.objects.kinds import Resource


class Commands:
    """The pending Command objects whose targets are of one kind, `resource`: vcjobs or Queues.

    When a Command changes, `changed` is called with the key of the Command's target.
    """

    def __init__(self, cluster: Cluster, resource: Resource, changed: Callable[[str], None]) -> None:
        self._cluster = cluster
        self._resource = resource
        self._by_target = Index(cluster.stores[kinds.COMMAND], self._target_key, changed)

    async def next_for(self, key: str) -> Obj | None:
        """Return the oldest Command for the object `key`, or None.

        Commands whose target no longer exists are deleted. The result is for the object that the store has when this
        returns: during a request, the watch may replace that by another of the same name.
        """
        if key not in self._by_target:
            return None
        if is_name(at(self._by_target.get(key)[0], "target", "name")):
            await self._cluster.get(self._resource, key)  # the watch may not show a new target yet
        for command in oldest_first(self._by_target.get(key)):
            target = self._cluster.stores[self._resource].get(key)
            if target is not None and _is_meant_for(command, target):
                return command
            await self.done(command)
        return None

    async def done(self, command: Obj) -> None:
        await self._cluster.delete(kinds.COMMAND, command)

    def _target_key(self, command: Obj) -> str:
        name = at(command, "target", "name")
        if not name or is_deleting(command) or not refers_to(command["target"], self._resource):
            return ""
        return f"{namespace_of(command)}/{name}" if self._resource.namespaced else str(name)


def _is_meant_for(command: Obj, target: Obj) -> bool:
    """Return whether a Command that names an object means this one, and not an earlier one of the same name."""
    if uid := at(command, "target", "uid"):
        return bool(uid == uid_of(target))
    return created_s(command) >= created_s(target)
