"""What must hold whatever happens to a cluster, read from its API objects and from what a session binds."""

import copy
import logging
import sys
from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any

from tests.support.actions.playing import LiveWorld
from tests.support.harness import SessionWorld, start_pod
from vcsched.kube.keys import GROUP_NAME, TASK_SPEC

Obj = dict[str, Any]
SHARING = {"proportion", "capacity"}


class Promises(logging.Handler):
    """Plays sessions and looks at each. An error in the log breaks a promise, too."""

    def __init__(self, world: LiveWorld) -> None:
        super().__init__(logging.ERROR)
        self.world = world
        self._errors: list[str] = []
        self._ran_with: dict[str, int] = {}  # uid of a PodGroup -> its minimum, once that had nodes
        self._collected: Counter[str] = Counter()  # uid of a PodGroup -> its pods that succeeded and are gone
        logging.getLogger("vcsched").addHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        self._errors.append(self.format(record))

    def lose(self, pod: Obj) -> None:
        """Remove a pod at once. If it has succeeded, it still counts for the minimum of its gang."""
        if _is_done(pod):
            groups = self.world.of("PodGroup")
            self._collected.update(group["metadata"]["uid"] for group in groups if _key(group) == _group(pod))
        self.world.vanish(pod["metadata"]["name"])

    def play(self) -> None:
        """One session, and what comes of it."""
        world = self.world
        world.now += 1.0
        world.session()
        assert not self._errors, self._errors[0]
        binds = world.rounds[-1].binds
        placed = [pod for pod in world.of("Pod") if _holds(pod) or _key(pod) in binds]
        self._no_node_is_overfilled(placed, binds)
        self._no_queue_is_above_its_limit(placed, binds)
        self._gangs_start_whole(placed, binds)
        self._gangs_in_pieces_come_first(binds)
        world.answer()
        for group, there in self._gangs():
            if there.total() >= group["spec"]["minMember"] > 0:
                self._ran_with[group["metadata"]["uid"]] = group["spec"]["minMember"]

    def _no_node_is_overfilled(self, placed: list[Obj], binds: dict[str, str]) -> None:
        nodes = {node["metadata"]["name"]: node for node in self.world.of("Node")}
        used: Counter[str] = Counter()
        for pod in placed:
            used[binds.get(_key(pod)) or pod["spec"]["nodeName"]] += _cpu(pod)
        for node in set(binds.values()):
            assert not nodes[node]["spec"].get("unschedulable"), f"node {node} is cordoned"
            assert used[node] <= int(nodes[node]["status"]["allocatable"]["cpu"]), f"node {node} is overfilled"

    def _no_queue_is_above_its_limit(self, placed: list[Obj], binds: dict[str, str]) -> None:
        if not SHARING & {opening.plugin for opening, _ in self.world.scheduler.plugins}:
            return
        queue_of = {_key(group): group["spec"]["queue"] for group in self.world.of("PodGroup")}
        used: Counter[str] = Counter()
        for pod in placed:
            if not _leaves(pod):
                used[queue_of.get(_group(pod), "")] += _cpu(pod)
        for name in {queue_of[_group(pod)] for pod in placed if _key(pod) in binds}:
            limit = self.world.get("Queue", name)["spec"].get("capability", {}).get("cpu")
            assert limit is None or used[name] <= int(limit), f"queue {name} has {used[name]} of {limit}"

    def _gangs_start_whole(self, placed: list[Obj], binds: dict[str, str]) -> None:
        least = {_key(group): group["spec"]["minMember"] for group in self.world.of("PodGroup")}
        there = Counter(_group(pod) for pod in self.world.of("Pod") if _is_done(pod))
        there.update({_key(group): self._collected[group["metadata"]["uid"]] for group in self.world.of("PodGroup")})
        there.update(_group(pod) for pod in placed if not _leaves(pod))
        for gang in {_group(pod) for pod in placed if _key(pod) in binds}:
            assert there[gang] >= least[gang], f"{gang} starts with {there[gang]} of {least[gang]}"

    def _gangs(self) -> Iterator[tuple[Obj, Counter[str]]]:
        """Each PodGroup, and by role how many of its pods have a node or have done their work."""
        there: defaultdict[str, Counter[str]] = defaultdict(Counter)
        for pod in self.world.of("Pod"):
            there[_group(pod)][_role(pod)] += _runs(pod) or _is_done(pod)
        return ((group, there[_key(group)]) for group in self.world.of("PodGroup"))

    def _gangs_in_pieces_come_first(self, binds: dict[str, str]) -> None:
        """Who has lost pods is completed before others of its priority start, except where room was made for them."""
        pods = list(self.world.of("Pod"))
        running = {_group(pod) for pod in pods if _runs(pod)}
        classes, lacking, lost = {}, {}, set()
        for group, there in self._gangs():
            key = _key(group)
            classes[key] = group["spec"].get("priorityClassName", "")  # "high" or none
            if key in running and (missing := _missing(group, there)):
                lacking[key] = missing
                if group["spec"]["minMember"] <= self._ran_with.get(group["metadata"]["uid"], 0):
                    lost.add(key)
        bound = Counter(_group(pod) for pod in pods if _key(pod) in binds)
        new = [pod for pod in pods if _is_new(pod, binds) and _group(pod) not in lacking]
        for key in lost:
            later = {_key(pod) for pod in new if classes[_group(pod)] <= classes[key]}
            if later and bound[key] < lacking[key]:
                alone = self._decide(self._with_one_waiting(key, later, binds))
                assert len(alone) < lacking[key], f"{key} could have been completed, but {later} start"

    def _with_one_waiting(self, gang: str, later: set[str], binds: dict[str, str]) -> list[Obj]:
        """The cluster if nobody else had waited but those who started and were not `later`."""
        objects = copy.deepcopy(self.world.objects())
        pods = [obj for obj in objects if obj["kind"] == "Pod"]
        for pod in pods:
            if _key(pod) in binds.keys() - later:
                start_pod(pod, binds[_key(pod)], self.world.now)
        others = [pod for pod in pods if not pod["spec"].get("nodeName") and _group(pod) != gang]
        return [obj for obj in objects if all(obj is not other for other in others)]

    def _decide(self, objects: list[Obj]) -> dict[str, str]:
        """What a scheduler binds that sees the cluster for the first time."""
        other = SessionWorld(self.world.scheduler.configuration, now=self.world.now)
        other.upsert(objects)
        other.scheduler.cache.successors.find_partially_bound()
        other.scheduler.run_once()
        other.writes.extend(other.cache.link.take())
        return other.binds()

    def end(self) -> None:
        """Nothing more happens: evictions come to an end, and nobody waits who could start."""
        logging.getLogger("vcsched").removeHandler(self)
        if sys.exc_info()[0] is not None:
            return
        world = self.world
        for queue in world.of("Queue"):
            queue["status"]["state"] = "Open"
            world.show(queue)
        for _ in range(3):  # pauses after what went wrong, and between queues that take from each other
            world.now += 100
            world.play_until_quiet()
        late = self._decide(copy.deepcopy(world.objects()))
        assert not late, f"they wait though another scheduler would start them: {late}"


def _key(obj: Obj) -> str:
    return f"{obj['metadata']['namespace']}/{obj['metadata']['name']}"


def _group(pod: Obj) -> str:
    return f"{pod['metadata']['namespace']}/{pod['metadata']['annotations'].get(GROUP_NAME, '')}"


def _is_new(pod: Obj, binds: dict[str, str]) -> bool:
    """Whether the pod gets a node other than the one it was promised."""
    node = binds.get(_key(pod))
    return node is not None and node != pod["status"].get("nominatedNodeName")


def _role(pod: Obj) -> str:
    return str(pod["metadata"]["annotations"].get(TASK_SPEC, ""))


def _missing(group: Obj, there: Counter[str]) -> int:
    """How many pods a gang lacks, of its roles or in all. Minima of roles count if `minMember` has room for them."""
    least, roles = group["spec"]["minMember"], group["spec"].get("minTaskMember", {})
    of_roles = sum(max(0, minimum - there[role]) for role, minimum in roles.items())
    return max(0, least - there.total(), of_roles if sum(roles.values()) <= least else 0)


def _cpu(pod: Obj) -> int:
    return int(pod["spec"]["containers"][0]["resources"]["requests"]["cpu"])


def _is_done(pod: Obj) -> bool:
    """Whether the pod has done its work. Who was told to end has not."""
    return pod["status"].get("phase") == "Succeeded" and not _leaves(pod)


def _holds(pod: Obj) -> bool:
    return bool(pod["spec"].get("nodeName")) and pod["status"].get("phase") not in ("Succeeded", "Failed")


def _runs(pod: Obj) -> bool:
    return _holds(pod) and not _leaves(pod)


def _leaves(pod: Obj) -> bool:
    return "deletionTimestamp" in pod["metadata"]
