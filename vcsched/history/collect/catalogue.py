"""An in-memory index of the objects that the history watches, except pods."""

from typing import Any

from vcsched.history.collect.device_types import DeviceTypes
from vcsched.history.collect.objects import Vcjob
from vcsched.history.settings import Settings
from vcsched.kube.objects import (
    KINDS,
    Namespace,
    Node,
    Object,
    Queue,
    ReplicaSet,
    ResourceSlice,
    StatefulSet,
    Workload,
    key_of,
)
from vcsched.kube.objects.node import NodeCondition
from vcsched.kube.objects.workload import Summary
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.references import controllers_of
from vcsched.model.outages import unready_condition
from vcsched.model.queue_lists import is_restricted, queue_of_team
from vcsched.model.workloads.membership import Workloads


class Catalogue:
    """The history's index of all watched objects other than pods, by uid and by name."""

    def __init__(self, settings: Settings) -> None:
        self.workloads = Workloads(settings.gangs_from)
        self.by_uid: dict[str, Object] = {}
        # The uids of Queues with a list and of teams with a queue. While there are any, the scheduler records queues
        # on pods.
        self.restrictions: set[str] = set()
        self.down_nodes: dict[str, NodeCondition] = {}  # by name, the condition Ready where it is not true
        self.device_types = DeviceTypes()
        self._granted = settings.team_namespaces
        self._vcjobs: dict[str, Summary] = {}
        self._by_key: dict[tuple[type, str], Any] = {}

    def add(self, obj: Object) -> None:
        """Take in an object that was added or changed."""
        if isinstance(obj, ResourceSlice):
            self.device_types.add(obj)
            return
        self.by_uid[obj.metadata.uid] = obj
        self.restrictions.discard(obj.metadata.uid)
        if self._restricts(obj):
            self.restrictions.add(obj.metadata.uid)
        if isinstance(obj, Node):
            self.down_nodes.pop(key_of(obj), None)
            if (unready := unready_condition(obj)) is not None:
                self.down_nodes[key_of(obj)] = unready
        if isinstance(obj, Vcjob):
            self._vcjobs[obj.metadata.uid] = obj.summary
        elif isinstance(obj, Workload):
            self.workloads.add(obj)
        elif not isinstance(obj, ReplicaSet | StatefulSet):
            self._by_key[type(obj), key_of(obj)] = obj
        elif any(map(kinds.is_inherited, obj.metadata.annotations)):
            resource = KINDS[type(obj)]
            source = kinds.BY_KIND[resource.api_version, resource.kind]
            self.workloads.add(kinds.from_metadata(source, resource.api_version, obj.metadata))

    def _restricts(self, obj: Object) -> bool:
        if isinstance(obj, Namespace):
            return bool(queue_of_team(obj.metadata, self._granted))
        return isinstance(obj, Queue) and is_restricted(obj)

    def remove(self, uid: str) -> None:
        """Remove the object with this uid from the index. A newer object with the same name stays."""
        self.device_types.remove(uid)
        self._vcjobs.pop(uid, None)
        self.restrictions.discard(uid)
        if (workload := self.workloads.by_uid.get(uid)) is not None:
            self.workloads.remove(workload)
        if (obj := self.by_uid.pop(uid, None)) is not None and self.get(type(obj), key_of(obj)) is obj:
            del self._by_key[type(obj), key_of(obj)]
            if isinstance(obj, Node):
                self.down_nodes.pop(key_of(obj), None)

    def get[T: Object](self, kind: type[T], key: str) -> T | None:
        """Return an object by kind and key, or None.

        Workloads, vcjobs and other owners of pods are not indexed by key.
        """
        return self._by_key.get((kind, key))

    def summary(self, uid: str) -> Summary | None:
        """Return the status summary of the workload `uid`, or None if it is gone or its kind reports no state."""
        workload = self.workloads.by_uid.get(uid)
        return self._vcjobs.get(uid) or (workload.summary if workload is not None else None)

    def controllers(self, obj: Object) -> list[Workload]:
        """Return the chain of known controllers above an object, nearest first."""
        return controllers_of(obj.metadata, self.workloads.by_uid)
