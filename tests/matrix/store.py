"""The API server's objects, and the watch that reports each change to the scheduler."""

import copy
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from tests.matrix.objects import annotation, name_of, uid_of
from tests.support.harness import SessionWorld
from vcsched.conf.configuration import Configuration
from vcsched.kube import keys
from vcsched.simulator.fragments import Obj
from vcsched.simulator.storage.registry import stamp_of


class Store(SessionWorld):
    """A `SessionWorld` whose objects can be changed and deleted, with an index by kind and name.

    An object is created on the API server by the first `sync` after it was built, and may be edited freely until then.
    Later edits must be followed by `update`.
    """

    def __init__(self, conf: str | Configuration) -> None:
        self._by_kind: dict[str, dict[tuple[str, str], Obj]] = defaultdict(dict)
        self._pod_templates: dict[str, Obj] = {}  # by uid: each pod as it was created
        self._version = 0
        super().__init__(conf)

    # -- reading

    def of(self, kind: str) -> Iterator[Obj]:
        """Iterate over a snapshot of the objects of one kind, so that the caller may add and delete."""
        return iter(list(self._by_kind[kind].values()))

    def find(self, kind: str, name: str, namespace: str | None = None, uid: str = "") -> Obj | None:
        """Return an object, or None if it does not exist or has another `uid` than a given one."""
        objects = self._by_kind[kind]
        obj = objects.get((namespace or self.default_namespace, name)) or objects.get(("", name))
        return obj if obj is not None and uid in ("", uid_of(obj)) else None

    def get(self, kind: str, name: str, namespace: str | None = None) -> Obj:
        if (obj := self.find(kind, name, namespace)) is None:
            raise KeyError(f"the cluster has no {kind} {name}")
        return obj

    def pods_of(self, gang: str) -> list[Obj]:
        """Return the pods of a gang, in order of creation."""
        return [pod for pod in self.of("Pod") if annotation(pod, keys.GROUP_NAME) == gang]

    # -- changing

    def sync(self) -> None:
        """Create the objects that were built since the last call."""
        for obj in self.objects(self._sent):
            if "resourceVersion" in obj["metadata"]:  # listed again after a restart
                continue
            obj["metadata"]["creationTimestamp"] = stamp_of(self.now)
            self._set_version(obj)
            if obj["kind"] == "Pod":
                self._pod_templates[uid_of(obj)] = {**obj, "metadata": copy.deepcopy(obj["metadata"])}
        super().sync()

    def update(self, obj: Obj) -> None:
        """Report that an object was edited."""
        self._create_new_objects()
        self._set_version(obj)
        self.upsert([obj])

    def delete(self, obj: Obj) -> None:
        """Delete an object at once, without a grace period."""
        self._create_new_objects()
        self.remove(obj["kind"], name_of(obj), obj["metadata"].get("namespace"))
        del self._by_kind[obj["kind"]][_key(obj)]
        self._sent = len(self)
        super().delete(obj)

    def replace_pod(self, pod: Obj, suffix: str = "") -> Obj:
        """Add a pending pod from the template of `pod`, with its generated claims. `suffix` extends the name."""
        template = copy.deepcopy(self._pod_templates[uid_of(pod)])
        for field in ("uid", "resourceVersion"):
            del template["metadata"][field]
        template["metadata"]["name"] += suffix
        template["spec"].pop("nodeName", None)
        replacement = self.add(template | {"status": {"phase": "Pending"}})
        self._claims_from_templates(replacement)
        return replacement

    def add(self, obj: Obj) -> Obj:
        return self._index(super().add(obj))

    def _object(self, *args: Any, **fields: Any) -> Obj:
        return self._index(super()._object(*args, **fields))

    def _create_new_objects(self) -> None:
        """Keep events in order: what was built before a change is created before it."""
        if self._sent < len(self):
            self.sync()

    def _index(self, obj: Obj) -> Obj:
        if self._by_kind[obj["kind"]].setdefault(_key(obj), obj) is not obj:
            raise ValueError(f"{obj['kind']} {name_of(obj)} already exists")
        return obj

    def _set_version(self, obj: Obj) -> None:
        self._version += 1
        obj["metadata"]["resourceVersion"] = str(self._version)


def _key(obj: Obj) -> tuple[str, str]:
    return obj["metadata"].get("namespace", ""), name_of(obj)
