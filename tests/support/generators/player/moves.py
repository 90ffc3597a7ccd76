"""What may happen to a cluster. After each move there is a session, except where somebody is in haste."""

from typing import Any

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CONFIGURATIONS
from tests.support.generators.player.promises import Promises
from vcsched.conf.reader import parse
from vcsched.kube.keys import GROUP_NAME
from vcsched.simulator.world import role

Obj = dict[str, Any]

QUEUES = ("default", "a", "b")
NODE = {"cpu": 4, "memory": "32Gi"}

which = st.integers(0, 20)  # of the objects that there are, counted round
small, few = st.integers(1, 4), st.integers(0, 3)
queues = st.sampled_from(QUEUES)
configurations = st.sampled_from(sorted(CONFIGURATIONS))


class Player(RuleBasedStateMachine):
    """One game; hypothesis chooses the moves."""

    @initialize(
        conf=configurations, nodes=st.integers(2, 6), leave_after=st.integers(0, 3), made_after=st.integers(0, 2)
    )
    def begin(self, conf: str, nodes: int, leave_after: int, made_after: int) -> None:
        self.world = LiveWorld(CONFIGURATIONS[conf], leave_after=leave_after, made_after=made_after)
        self.promises = Promises(self.world)
        self.haste = 0
        self.made = 0
        self.world.priority_class("high", 100)
        for queue in QUEUES[1:]:
            self.world.queue(queue)
        for _ in range(2 + nodes):
            self.node_comes()

    @invariant()
    def session(self) -> None:
        if self.haste:
            self.haste -= 1
        else:
            self.promises.play()

    def teardown(self) -> None:
        if hasattr(self, "promises"):
            self.promises.end()

    # ------------------------------------------------------------------ time

    @rule(moves=st.integers(1, 4))
    def hurry(self, moves: int) -> None:
        """So many things happen before the next session."""
        self.haste = moves

    @rule(seconds=st.sampled_from([5, 20, 100, 1000]))
    def wait(self, seconds: int) -> None:
        self.world.now += seconds

    # ------------------------------------------------------------------ jobs

    @rule(jobs=small, pods=small, spare=few, cpu=st.integers(1, 3), queue=queues, is_urgent=st.booleans())
    def submit(self, jobs: int, pods: int, spare: int, cpu: int, queue: str, is_urgent: bool) -> None:
        options = {"priority_class": "high"} if is_urgent else {}
        for _ in range(jobs):
            self.world.gang(self._name("gang"), pods=pods + spare, min_member=pods, cpu=cpu, queue=queue, **options)

    @rule(workers=small, least=st.integers(0, 4), queue=queues)
    def submit_roles(self, workers: int, least: int, queue: str) -> None:
        least = min(workers, least)
        roles = {"head": role(1, min_member=1, cpu=1), "worker": role(workers, min_member=least, cpu=2)}
        self.world.gang(self._name("roles"), min_member=1 + least, roles=roles, queue=queue)

    @rule(job=which, again=st.booleans())
    def delete_job(self, job: int, again: bool) -> None:
        """With all its pods. Its owner may make another one of this name at once."""
        group = self._pick("PodGroup", job)
        if group is None:
            return
        name = group["metadata"]["name"]
        self.world.take("PodGroup", name)
        for pod in self._all("Pod"):
            if pod["metadata"]["annotations"].get(GROUP_NAME) == name:
                self.world.vanish(pod["metadata"]["name"])
        if again:
            self.world.gang(name, pods=2, cpu=1)

    @rule(job=which)
    def delete_group(self, job: int) -> None:
        """Its pods stay."""
        if group := self._pick("PodGroup", job):
            self.world.take("PodGroup", group["metadata"]["name"])

    @rule(job=which, least=st.integers(0, 6), queue=st.sampled_from([*QUEUES, "none"]))
    def change_job(self, job: int, least: int, queue: str) -> None:
        if group := self._pick("PodGroup", job):
            group["spec"] |= {"minMember": least, "queue": queue}
            self.world.show(group)

    # ------------------------------------------------------------------ pods

    @rule(pod=which)
    def delete_pod(self, pod: int) -> None:
        """It has time to end, and its controller makes it again."""
        if found := self._pick("Pod", pod):
            self.world.stop(found["metadata"]["name"])

    @rule(pod=which)
    def lose_pod(self, pod: int) -> None:
        if found := self._pick("Pod", pod):
            self.promises.lose(found)

    @rule(pod=which, failed=st.booleans())
    def pod_ends(self, pod: int, failed: bool) -> None:
        found = self._pick("Pod", pod)
        if found and found["spec"].get("nodeName"):
            self.world.finish(found["metadata"]["name"], failed=failed)

    @rule(job=which)
    def add_pod(self, job: int) -> None:
        """A job grows, or gets a pod again under another name."""
        if group := self._pick("PodGroup", job):
            self.world.pod(self._name("more"), cpu=1, gang=group["metadata"]["name"])

    # ------------------------------------------------------------------ nodes

    @rule()
    def node_comes(self) -> None:
        self.world.node(self._name("node"), **NODE)

    @rule(node=which)
    def drain(self, node: int) -> None:
        if found := self._pick("Node", node):
            self.world.drain(found["metadata"]["name"])

    @rule(node=which)
    def uncordon(self, node: int) -> None:
        if found := self._pick("Node", node):
            found["spec"].pop("unschedulable", None)
            self.world.show(found)

    @rule(node=which, again=st.booleans())
    def node_goes(self, node: int, again: bool) -> None:
        """With its pods. It may be back at once."""
        if found := self._pick("Node", node):
            name = found["metadata"]["name"]
            self.world.take("Node", name)
            for pod in self._all("Pod"):
                if pod["spec"].get("nodeName") == name:
                    self.promises.lose(pod)
            if again:
                self.world.node(name, **NODE)

    # ------------------------------------------------------------------ the owner

    @rule(queue=queues, most=st.integers(4, 20), state=st.sampled_from(["Open", "Open", "Open", "Closed"]))
    def change_queue(self, queue: str, most: int, state: str) -> None:
        found = self._queue(queue)
        found["spec"]["capability"] = {"cpu": str(most)}
        found["status"] = {**found.get("status", {}), "state": state}
        self.world.show(found)

    @rule(queue=queues, deserved=st.integers(1, 8))
    def make_queue_anew(self, queue: str, deserved: int) -> None:
        self._queue(queue)
        self.world.take("Queue", queue)
        self.world.queue(queue, deserved={"cpu": deserved})

    @rule(conf=configurations)
    def configure(self, conf: str) -> None:
        self.world.scheduler.configure(parse(CONFIGURATIONS[conf]))

    @rule()
    def restart(self) -> None:
        self.world.restart()

    # ------------------------------------------------------------------ inside

    def _name(self, kind: str) -> str:
        self.made += 1
        return f"{kind}-{self.made}"

    def _all(self, kind: str) -> list[Obj]:
        return list(self.world.of(kind))

    def _pick(self, kind: str, number: int) -> Obj | None:
        there = self._all(kind)
        return there[number % len(there)] if there else None

    def _queue(self, name: str) -> Obj:
        return self.world.get("Queue", name)
