"""What a test does in a namespace of its own: apply manifests, run commands, and look at pods.

Operators name pods after their workload and role, so pods are selected by the beginning of their names.
"""

import json
import time
from collections.abc import Callable
from contextlib import ExitStack

import yaml
from click.testing import CliRunner, Result

from tests.support.e2e.api import RESOURCES, ApiError, Obj, path
from tests.support.e2e.controllers import wait
from tests.support.e2e.evicting import STEADY_S
from tests.system.operators import manifests as m
from tests.system.operators.environment import Environment
from vcsched.cli.main import main

PATIENCE_S = 40.0


class User:
    """The user of one namespace. `close` deletes what was applied, and waits until its pods are gone."""

    def __init__(self, environment: Environment, namespace: str) -> None:
        self.environment, self.namespace = environment, namespace
        self._api = environment.api
        self.applied: list[Obj] = []
        self._undo = ExitStack()
        self._api.create([m.manifest("v1", "Namespace", namespace)])

    # ---------------------------------------------------------------- changes

    def apply(self, *objects: Obj) -> None:
        """Create the objects in order, and Kueue's queues before the first that needs them."""
        for obj in objects:
            has_queues = any(each["kind"] == "LocalQueue" for each in self.applied)
            if obj["metadata"].get("labels") == m.KUEUE_LABEL and not has_queues:
                self.apply(*m.kueue_queues(self.namespace))
            self.wait(lambda obj=obj: self._create(obj))
            self.applied.append(obj)

    def occupy(self, **cpus: int) -> None:
        """Take CPUs of nodes with pods of another scheduler: `occupy(n0=8)`."""
        for node, cpu in cpus.items():
            self.apply(m.plain_pod(f"other-{node}", cpu, nodeName=node, schedulerName="other"))
        self.wait(lambda: self.running("other") == len(cpus))

    def request(self, method: str, obj: Obj, body: Obj | None = None, subresource: str = "") -> Obj:
        """Send a request about an object; PATCH is a merge patch."""
        where = f"{self._collection(obj)}/{obj['metadata']['name']}{subresource}"
        return self._api.call(self._api.request(method, where, body))

    def delete(self, obj: Obj) -> None:
        """Delete an object as kubectl does, if it still exists."""
        try:
            self.request("DELETE", obj, {"propagationPolicy": "Background"})
        except ApiError as error:
            if error.code != 404:
                raise

    def delete_pod(self, pod: Obj) -> None:
        """Delete a pod and wait until it is gone; its replacement may have the same name."""
        self.delete(pod)
        self.wait(lambda: all(each["metadata"]["uid"] != pod["metadata"]["uid"] for each in self.pods()))

    def finish(self, prefix: str) -> None:
        """Let pods succeed."""
        for pod in self.pods(prefix):
            self.request("PATCH", pod, {"status": {"phase": "Succeeded"}}, "/status")

    def use_volcano_mode(self, name: str) -> None:
        """Run an operator in its Volcano mode until `close`."""
        operator = self.environment.operators[name]
        self._undo.callback(wait, operator.is_ready)
        self._undo.callback(operator.start)
        operator.start(volcano_mode=True)
        wait(operator.is_ready)

    def close(self) -> None:
        with self._undo:
            for obj in reversed(self.applied):
                self.delete(obj)
            self.wait(lambda: not self.pods())
            self._api.delete_all("PodGroup", self.namespace)  # the garbage collector is slow with a new kind of owner

    # ---------------------------------------------------------------- commands

    def vcsched(self, command: str, *arguments: str, stdin: str = "") -> Result:
        """Run a command of vcsched against this cluster and namespace."""
        words = [command, *arguments, f"--kubeconfig={self.environment.plane.admin}"]
        if command != "migrate":
            words.append(f"--namespace={self.namespace}")
        if command in ("plan", "jobs", "explain"):
            words.append(f"--daemon={self.environment.scheduler.healthz}")
        done = CliRunner().invoke(main, words, input=stdin, catch_exceptions=False)
        print("$ vcsched", command, *arguments, f"\n{done.output}")
        return done

    def plan(self, *objects: Obj) -> list[str]:
        """Return the node of each pod that `plan` would start."""
        done = self.vcsched("plan", "-f", "-", "-o", "json", stdin=yaml.safe_dump_all(objects))
        assert done.exit_code in (0, 1), done.output
        return sorted(node for job in json.loads(done.stdout) for node, pods in job["nodes"] for _ in range(pods))

    def jobs(self) -> list[Obj]:
        """Return the rows of `vcsched jobs`."""
        return json.loads(self.vcsched("jobs", "-o", "json").stdout)["jobs"]

    # ---------------------------------------------------------------- observations

    def list(self, api_version: str, kind: str) -> list[Obj]:
        """Return the objects of a kind in this namespace."""
        header = {"apiVersion": api_version, "kind": kind}
        return [header | obj for obj in self._api.call(self._api.request("GET", self._collection(header)))["items"]]

    def pods(self, prefix: str = "") -> list[Obj]:
        """Return the pods whose names begin with `prefix`, by name."""
        pods = self.environment.kubelet.pods.copy()
        names = sorted(name for namespace, name in pods if namespace == self.namespace and name.startswith(prefix))
        return [{"apiVersion": "v1", "kind": "Pod"} | pods[self.namespace, name] for name in names]

    def nodes(self, prefix: str) -> list[str]:
        """Return the node of each pod that holds resources."""
        active = [pod for pod in self.pods(prefix) if pod["status"]["phase"] in ("Pending", "Running")]
        return sorted(pod["spec"]["nodeName"] for pod in active if "nodeName" in pod["spec"])

    def bound(self, prefix: str) -> int:
        return len(self.nodes(prefix))

    def running(self, prefix: str) -> int:
        pods = self.pods(prefix)
        return sum(pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"] for pod in pods)

    def is_refused(self, prefix: str) -> bool:
        """Return whether the scheduler has written on one of the pods why it waits."""
        return any(_scheduled(pod).get("reason") not in (None, "SchedulingGated") for pod in self.pods(prefix))

    def wait(self, condition: Callable[[], object]) -> None:
        """Wait until a condition holds; fail with the state of all pods if it does not."""
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            assert time.monotonic() < deadline, f"not within {PATIENCE_S:.0f} s\n{self.report()}"
            time.sleep(0.05)

    def stays(self, condition: Callable[[], object]) -> None:
        """Assert that a condition holds now and for ten sessions."""
        end = time.monotonic() + STEADY_S
        while time.monotonic() < end:
            assert condition(), self.report()
            time.sleep(0.05)

    def expect_running(self, prefix: str, count: int) -> None:
        """Wait until exactly so many of the pods have a node, and run."""
        self.wait(lambda: self.running(prefix) == self.bound(prefix) == count)

    def expect_waiting(self, prefix: str, bound: int = 0) -> None:
        """Assert that the scheduler refuses pods, and binds exactly `bound` others."""
        self.wait(lambda: self.bound(prefix) > bound or (self.is_refused(prefix) and self.bound(prefix) == bound))
        self.stays(lambda: self.bound(prefix) == bound)

    def report(self) -> str:
        """Return a line for each pod, with its node or the reason why it has none."""
        return "\n".join(
            f"{pod['metadata']['name']}: {pod['status']['phase']} "
            f"{pod['spec'].get('nodeName') or _scheduled(pod).get('message', '')}"
            for pod in self.pods()
        )

    def _create(self, obj: Obj) -> bool:
        """Create an object. Return false while admission has not yet seen the runtime or class that it names."""
        try:
            self._api.call(self._api.request("POST", self._collection(obj), obj))
        except ApiError as error:
            if error.code != 403 or "found" not in str(error):
                raise
            return False
        return True

    def _collection(self, obj: Obj) -> str:
        if (kind := obj["kind"]) in RESOURCES:
            return path(kind, self.namespace)
        scope = "" if kind in ("ClusterQueue", "ResourceFlavor") else f"/namespaces/{self.namespace}"
        root = "apis" if "/" in obj["apiVersion"] else "api"
        return f"{root}/{obj['apiVersion']}{scope}/{kind.lower()}s"


def _scheduled(pod: Obj) -> Obj:
    return next((each for each in pod["status"].get("conditions", []) if each["type"] == "PodScheduled"), {})
