"""Stories: random sequences of `events` that happen to a small cluster, told to the real cache.

A story knows which objects the API server has at present and how it would answer writes; each event changes
them and is told to the cache at once.
"""

import copy
from collections.abc import Iterable
from typing import Any

from tests.support.harness import SessionWorld, start_pod
from tests.support.stories.answers import GONE_AT, answer
from tests.support.stories.events import (
    CLASSES,
    GANGS,
    GROUP_KINDS,
    MEMBERS,
    NODE_KINDS,
    NODES,
    OWNED,
    POD_KINDS,
    QUEUE_KINDS,
    QUEUES,
    Event,
)
from vcsched.cache.cache import SchedulerCache
from vcsched.cache.sums.compaction import compact
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.link import Outbound, Wrote
from vcsched.simulator.world import World

Obj = dict[str, Any]


class Story:
    """`tell` one event after the other; `world` is the session world that hears of them.

    What writes do at the API server is seen by the cache later, but in order with everything else.
    """

    def __init__(self, conf: str = BUILT_IN, *, seed: int = 0) -> None:
        self.world = SessionWorld(conf, seed=seed)
        self.world.sync()
        self.objects = {_name(obj): obj for obj in self.world.objects()}  # what the API server has
        self._make = World()
        self._version = 0
        self._done = 0  # so many writes have taken effect
        self._replies: list[Wrote] = []
        self._unseen: list[tuple[str, Obj]] = []

    @property
    def cache(self) -> SchedulerCache:
        return self.world.cache

    @property
    def writes(self) -> list[Outbound]:
        return self.world.writes

    def tell(self, event: Event) -> None:
        """One event happens."""
        getattr(self, "_" + event[0].replace(" ", "_"))(*event[1:])

    def tell_all(self, events: Iterable[Event]) -> None:
        for event in events:
            self.tell(event)

    def settle(self) -> None:
        """The API server answers every write with success, and everything is seen; also what is written about binds
        of pods that are gone meanwhile."""
        for _ in range(3):
            self._answers(0)
            self._shown()
            if not self.cache.outbox.in_flight:
                return

    def put(self, obj: Obj) -> None:
        """Somebody creates an object, or lets it take the place of the one that has its name."""
        old = self.objects.get(_name(obj))
        if old is not None:
            for field in ("uid", "creationTimestamp"):
                obj["metadata"][field] = old["metadata"][field]
            if obj["kind"] in ("Pod", "PodGroup"):
                obj["status"] = old.get("status", {})
            if old.get("spec", {}).get("nodeName"):
                obj["spec"]["nodeName"] = old["spec"]["nodeName"]
        self.happens(obj)

    def happens(self, obj: Obj) -> None:
        """An object becomes this, its status too, and it is seen."""
        self._change(obj)
        self._shown()

    def remove(self, obj: Obj) -> None:
        """An object is gone."""
        del self.objects[_name(obj)]
        self._unseen.append(("delete", obj))
        self._shown()

    def of(self, kind: str) -> list[Obj]:
        return [obj for (of_kind, _), obj in self.objects.items() if of_kind == kind]

    def _change(self, obj: Obj) -> None:
        self._version += 1
        obj["metadata"]["resourceVersion"] = str(self._version)
        if "deletionTimestamp" in obj["metadata"] and obj["status"].get("phase") not in ("Succeeded", "Failed"):
            obj["metadata"]["deletionGracePeriodSeconds"] = 30  # the API server gives none to a pod that has ended
        self.objects[_name(obj)] = obj
        self._unseen.append(("put", obj))

    def _shown(self) -> None:
        """The watch has caught up."""
        unseen, self._unseen = self._unseen, []
        for what, obj in unseen:
            if what == "put":
                self.world.upsert([obj])
            else:
                self.world.delete(obj)
        self.world.writes.extend(self.cache.link.take())

    # ---------------------------------------------------------------- users and nodes

    def _node(self, index: int, kind: int) -> None:
        self.put(self._make.node(NODES[index % len(NODES)], **copy.deepcopy(NODE_KINDS[kind % len(NODE_KINDS)])))

    def _pod(self, gang: int, index: int, kind: int) -> None:
        name = GANGS[gang % len(GANGS)]
        options = copy.deepcopy(POD_KINDS[kind % len(POD_KINDS)])
        options.setdefault("annotations", {})
        if index % 3 == 0:
            options["annotations"]["volcano.sh/task-spec"] = "master"
        self.put(self._make.pod(f"{name}-{index % MEMBERS}", gang=name, **options))

    def _bare_pod(self, index: int, kind: int, owner: int) -> None:
        options = copy.deepcopy(POD_KINDS[kind % len(POD_KINDS)])
        if owner % 2:
            options.pop("priority_class", None)  # they are made of one template
        pod = self._make.pod(f"bare-{index % 3}", **options)
        if owner % 2:
            owner_of = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "rs", "uid": "rs", "controller": True}
            pod["metadata"]["ownerReferences"] = [owner_of]
        self.put(pod)

    def _foreign_pod(self, index: int, kind: int, node: int) -> None:
        options = copy.deepcopy(POD_KINDS[kind % len(POD_KINDS)])
        name = f"foreign-{index % 3}"
        self.put(self._make.pod(name, node=NODES[node % len(NODES)], **(options | {"scheduler": "other"})))

    def _group(self, index: int, kind: int) -> None:
        options = copy.deepcopy(GROUP_KINDS[kind % len(GROUP_KINDS)])
        name = [*GANGS, OWNED][index % (len(GANGS) + 1)]
        self.put(self._make.gang(name, pods=0, **options).group)

    def _queue(self, index: int, kind: int) -> None:
        options = copy.deepcopy(QUEUE_KINDS[kind % len(QUEUE_KINDS)])
        self.put(self._make.queue(QUEUES[index % len(QUEUES)], **options))

    def _class(self, index: int, value: int) -> None:
        name = CLASSES[index % len(CLASSES)]
        self.put(self._make.priority_class(name, value, default=value > 3))

    def _service(self, index: int) -> None:
        self.put(self._make.service(f"s{index % 2}", {"app": ("web", "db", "web")[index % 3]}))

    def _namespace(self, index: int) -> None:
        self.put(self._make.namespace("default", labels={"team": str(index % 2)}))

    def _compaction(self) -> None:
        """Rows of nodes that are gone are given back."""
        compact(self.cache.cluster_state)

    def _label(self, index: int, value: int) -> None:
        """Somebody changes the labels of a pod."""
        pod = self._some_pod(index)
        if pod is not None:
            pod["metadata"]["labels"] = {**pod["metadata"].get("labels", {}), "app": ("web", "db", "x")[value % 3]}
            self.happens(pod)

    def _runs(self, index: int, node: int) -> None:
        """A pod is seen on a node, its own or one that somebody else has put it on."""
        pod = self._some_pod(index)
        if pod is not None:
            pod["status"] = {}
            start_pod(pod, pod["spec"].get("nodeName", NODES[node % len(NODES)]), self.world.now)
            self.happens(pod)

    def _kubelet(self) -> None:
        """Pods that are bound run, and pods that are being deleted are gone."""
        self._shown()
        for pod in self.of("Pod"):
            if pod["metadata"].get("deletionTimestamp"):
                self.remove(pod)
            elif pod["spec"].get("nodeName") and pod.get("status", {}).get("phase") == "Pending":
                pod = copy.deepcopy(pod)
                start_pod(pod, pod["spec"]["nodeName"], self.world.now)
                self.happens(pod)

    def _resized(self, index: int, kind: int) -> None:
        """The kubelet says what a container has by now, or that it can never have it."""
        pod = self._some_pod(index)
        if pod is not None:
            name = pod["spec"]["containers"][0]["name"]
            requests = {"cpu": ("1", "3", "500m")[kind % 3]}
            pod["status"]["containerStatuses"] = [{"name": name, "resources": {"requests": requests}}]
            reason = ("Infeasible", "Deferred")[kind % 2]
            pod["status"]["conditions"] = [{"type": "PodResizePending", "status": "True", "reason": reason}]
            self.happens(pod)

    def _ends(self, index: int, kind: int) -> None:
        pod = self._some_pod(index)
        if pod is not None:
            pod["status"] = {"phase": ("Succeeded", "Failed", "Unknown", "")[kind % 4]}
            self.happens(pod)

    def _leaves(self, index: int) -> None:
        """A pod is being deleted."""
        pod = self._some_pod(index)
        if pod is not None:
            pod["metadata"]["deletionTimestamp"] = GONE_AT
            self.happens(pod)

    def _gone(self, index: int, kind: int) -> None:
        kinds = ("Pod", "Pod", "Node", "PodGroup", "Queue", "PriorityClass", "Service", "Namespace")
        there = self.of(kinds[kind % len(kinds)])
        if there:
            self.remove(there[index % len(there)])

    def _made_anew(self, index: int) -> None:
        """A pod or node is deleted, and another one of its name comes at once."""
        there = self.of("Pod") + self.of("Node")
        if there:
            old = there[index % len(there)]
            new = copy.deepcopy(old)
            self.remove(old)
            new["metadata"] = {**new["metadata"], "uid": f"{old['metadata']['uid']}+"}
            for field in ("deletionTimestamp", "deletionGracePeriodSeconds"):
                new["metadata"].pop(field, None)
            if new["kind"] == "Pod":
                new["status"] = {"phase": "Pending"}
                new["spec"].pop("nodeName", None)
            self.put(new)

    def _some_pod(self, index: int) -> Obj | None:
        pods = self.of("Pod")
        return copy.deepcopy(pods[index % len(pods)]) if pods else None

    # ---------------------------------------------------------------- scheduler and API server

    def _session(self) -> None:
        self.world.now += 1.0
        self.world.session()

    def _processed(self, kind: int) -> None:
        """The API server does what was written: with success, or (seldom) with a failure. The answers are under way."""
        new, self._done = self.writes[self._done :], len(self.writes)
        for place, write in enumerate(new):
            number = getattr(write, "no", 0)
            if number:
                failure = kind % 10 == 9 and place % 2 == 0
                status, reason = (500, "boom") if failure else self._effect(write)
                self._replies.append(Wrote(number, not reason, status, reason))

    def _answers(self, kind: int) -> None:
        """Every write is done and answered. The watch may be faster than the answers."""
        self._processed(kind)
        if kind % 2:
            self._shown()
        replies, self._replies = self._replies, []
        for reply in replies:
            self.cache.link.put(reply)
        self.cache.drain()

    def _effect(self, write: Outbound) -> tuple[int, str]:
        """What a write does at the API server: HTTP status and what went wrong."""
        changed, status, reason = answer(write, self.objects)
        if changed is not None:
            self._change(changed)
        return status, reason


def _name(obj: Obj) -> tuple[str, str]:
    meta = obj["metadata"]
    return obj["kind"], f"{meta['namespace']}/{meta['name']}" if meta.get("namespace") else meta["name"]
