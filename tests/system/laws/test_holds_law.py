"""Law: whatever is held is checked again when the cluster changes, is named to those it blocks, and has a time limit.

Random events hit a small cluster, among them pods, nominations and volumes that never come or go. A probe job that fits
the idle resources shows what is held.
"""

import random
import re
from datetime import UTC, datetime

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY, SHIPPED
from tests.support.plugins.reserving import START
from vcsched.conf.reader import parse
from vcsched.kube.link import SelectNode

RESERVING = """\
  - name: conformance
  - {name: reservation, arguments: {after: 1m, stalled-after: 1h, lend: %s}}
  - name: resourcequota
"""
CONFS = {
    "reserving": SHIPPED.replace("  - name: conformance\n", RESERVING % "false"),
    "lending": SHIPPED.replace("  - name: conformance\n", RESERVING % "true"),
    "capacity": CAPACITY,
}
NAMES_A_HOLD = re.compile("held for|are nominated")
NODES, CPUS = [f"n-{number}" for number in range(4)], 4
DAEMON_SET = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent", "uid": "agent"}}
JOB = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": "job", "controller": True}


class Cluster(LiveWorld):
    """Four nodes with a DaemonSet pod and 4 further CPUs each, a control-plane node, a quota, and a provisioner that
    never answers."""

    def __init__(self, conf, seed):
        super().__init__(conf, come_back=False)
        self.rng, self.conf, self.log, self.now = random.Random(seed), conf, [], START
        self.priority_class("high", 10)
        self.storage_class("standard")
        self.add(
            {
                "apiVersion": "v1",
                "kind": "ResourceQuota",
                "metadata": {"name": "quota", "namespace": "default"},
                "spec": {"hard": {"requests.cpu": "100"}},
                "status": {"hard": {"requests.cpu": "100"}, "used": {"requests.cpu": "0"}},
            }
        )
        self.node("control-plane", cpu=8, taints=["node-role.kubernetes.io/control-plane:NoSchedule"])
        for name in NODES:
            self.node(name, cpu=CPUS + 1)
            self.pod(f"agent-{name}", node=name, cpu=1, owner=DAEMON_SET, scheduler="default-scheduler")

    def _effect(self, write):
        if not isinstance(write, SelectNode):
            return super()._effect(write)
        claim = self.get("PersistentVolumeClaim", write.name)
        claim["metadata"]["annotations"] = {"volume.kubernetes.io/selected-node": write.node}
        self.show(claim)
        return True

    def submit(self, name, **options):
        gang = self.gang(name, **options)
        for obj in (gang.group, *gang.pods):
            obj["metadata"]["creationTimestamp"] = datetime.fromtimestamp(self.now, UTC).strftime("%FT%TZ")
        for pod in gang.pods:
            pod["metadata"]["ownerReferences"] = [JOB | {"uid": name}]
        return gang

    def running_pods(self):
        pods = [pod for pod in self.of("Pod") if pod["spec"]["schedulerName"] == "volcano"]
        return [p for p in pods if p["status"]["phase"] == "Running" and "deletionTimestamp" not in p["metadata"]]

    def idle(self):
        """The idle CPUs of each node that is not cordoned."""
        idle = {name: CPUS + 1 for name in NODES if not self.get("Node", name)["spec"].get("unschedulable")}
        for pod in self.of("Pod"):
            if pod["spec"].get("nodeName") in idle and pod["status"]["phase"] == "Running":
                idle[pod["spec"]["nodeName"]] -= int(pod["spec"]["containers"][0]["resources"]["requests"]["cpu"])
        return idle

    def happen(self, number):
        rng, name, running = self.rng, f"e{number}", self.running_pods()
        node, pod = rng.choice(NODES), rng.choice(running)["metadata"] if running else None
        event = rng.choice(["gang"] * 6 + ["end"] * 3 + EVENTS)
        self.log.append((name, event, node, pod and pod["name"]))
        if event == "gang":
            options = {"priority_class": "high"} if rng.random() < 0.25 else {}
            self.submit(name, pods=rng.randint(1, 3), cpu=rng.randint(1, CPUS), **options)
        elif event == "no pods":
            for each in self.submit(name, pods=2, cpu=CPUS).pods:
                self.vanish(each["metadata"]["name"])
        elif event == "volume":
            self.claim(name)
            self.submit(name, cpu=CPUS, claims=[name])
        elif event == "cordon":
            obj = self.get("Node", rng.choice(NODES[1:]))
            obj["spec"]["unschedulable"] = not obj["spec"].get("unschedulable")
            self.show(obj)
        elif event == "foreign pod" and self.idle().get(node, 0) > 1:
            self.pod(name, node=node, cpu=1, scheduler="default-scheduler")
        elif event == "foreign nomination":
            self.pod(name, cpu=CPUS, scheduler="default-scheduler")["status"]["nominatedNodeName"] = node
        elif event == "restart":
            self.restart()
        elif event == "reload":
            self.scheduler.configure(parse(self.conf))
        elif event == "end" and pod:
            self.end([each for each in running if each["metadata"]["ownerReferences"] == pod["ownerReferences"]])
        elif event == "failure" and pod:
            self.finish(pod["name"], failed=True)
        elif event == "stuck" and pod:
            self.stop(pod["name"], rng.choice([30, 365 * 86_400]))
            del self._leaving[pod["uid"]]

    def end(self, pods):
        for pod in pods:
            self.finish(pod["metadata"]["name"])

    def probe(self, name, cpu, steps=1):
        """Submit a job, and withdraw it after some sessions. Returns None if it started, else its reasons."""
        self.submit(name, cpu=cpu)
        for step in range(steps):
            self.now += 1200 * bool(step)
            self.play(2)
            if self.bound(name):
                break
        conditions = self.get("Pod", f"{name}-0")["status"].get("conditions", [])
        reasons = None if self.bound(name) else " | ".join([self.why(name), *[c["message"] for c in conditions]])
        self.vanish(f"{name}-0")
        self.take("PodGroup", name)
        return reasons


EVENTS = ["no pods", "volume", "cordon", "foreign pod", "foreign nomination", "restart", "reload", "failure", "stuck"]


def check(conf, seed):
    world = Cluster(conf, seed)
    for number in range(20):
        world.happen(number)
        world.now += world.rng.choice([1, 20, 90])
        world.play(3)
        usable = set(world.idle())
        for job in world.cache.cluster_state.jobs.values():
            reserved = set(job.reserved.nodes if job.reserved else ())
            nominated = {world.nominated(task.name) for task in job.tasks.values() if not task.pod.spec.node_name}
            assert reserved | nominated - {""} <= usable, f"seed {seed}: {job.key} holds a cordoned node: {world.log}"
        if max(world.idle().values()) > 0:
            reasons = world.probe(f"probe{number}", 1)
            if reasons is not None and max(world.idle().values()) > 0:
                assert NAMES_A_HOLD.search(reasons), f"seed {seed}: {reasons}: {world.log}"
    for _ in range(12):
        world.end(world.running_pods())
        world.now += 600
        world.play(2)
    if not world.running_pods() and (most := max(world.idle().values())):
        assert world.probe("last", most, steps=12) is None, f"seed {seed}: {world.log}"


@pytest.mark.slow
@pytest.mark.parametrize(("conf", "seed"), [("reserving", 75), ("lending", 1), ("capacity", 11)])
def test_holds_follow_the_cluster_are_named_and_end(conf, seed):
    check(CONFS[conf], seed)


@pytest.mark.fuzz
@pytest.mark.parametrize("conf", CONFS)
def test_so_they_do_in_many_clusters(conf):
    for seed in range(30):
        check(CONFS[conf], seed)
