"""What the user of a cluster that scales does and sees: besides pods, the nodes that are paid for."""

import json
import time
from collections.abc import Callable

from click.testing import CliRunner, Result

from tests.support.controlplane.kubectl import kubectl
from tests.support.e2e.api import Obj
from tests.system.operators.environment import Environment
from tests.system.operators.karpenter.machines import Machines
from tests.system.operators.karpenter.manifests import POOL
from tests.system.operators.user import User
from tests.system.week.clock import HOUR, stamp
from vcsched.cli.main import main
from vcsched.kube.keys import MAINTENANCE

PURCHASE_S = 5.0
"""The time from an unschedulable pod to its Node: Karpenter's batch window and the registration delay."""
REMOVAL_S = 45.0
"""The time in which Karpenter removes an unneeded node.

It spares a node for 10 s after a pending pod fitted it, polls every 10 s, and validates for 15 s. No flag lowers these.
"""
PATIENCE_S = 90.0
"""Far below the default deadline of waiting for nodes, so a test fails if a gang sits that out."""


class Cloud(User):
    """The only user of a cluster. All pods outside of its namespace are the scheduler's request pods."""

    def __init__(self, environment: Environment, machines: Machines) -> None:
        super().__init__(environment, "team")
        self.machines = machines
        self.wait(lambda: self.list("v1", "ServiceAccount"))

    # ---------------------------------------------------------------- changes

    def run(self, job: Obj) -> set[str]:
        """Apply a batch Job, wait until all its pods run, and return their `ranks`."""
        self.apply(job)
        self.expect_running(job["metadata"]["name"], job["spec"]["parallelism"])
        return self.ranks(job["metadata"]["name"])

    def add_nodes(self, *nodes: Obj) -> None:
        """Create nodes that belong to no pool, and wait until they are ready."""
        self.apply(*nodes)
        self.wait(lambda: all(node["metadata"]["name"] in self.machines.booted for node in nodes))

    def change_pool(self, pool: Obj) -> None:
        patch = json.dumps({"spec": pool["spec"]})
        kubectl(
            self.environment.plane.admin, "patch", "nodepool", pool["metadata"]["name"], "--type=merge", "-p", patch
        )

    def taint(self, node: str, key: str) -> None:
        self._api.merge("Node", node, {"spec": {"taints": [{"key": key, "effect": "NoSchedule"}]}})

    def announce_maintenance(self, node: str) -> None:
        self._api.merge("Node", node, {"metadata": {"annotations": {MAINTENANCE: stamp(time.time() + 12 * HOUR)}}})

    def drain(self, node: str) -> None:
        """Delete a Node. Karpenter taints and drains one of its own before it lets it go."""
        self._api.delete("Node", node)

    def lose(self, node: str) -> None:
        """Delete a node and its pods, as when the cloud takes the machine."""
        pods = [pod for pod in self.pods() if pod["spec"].get("nodeName") == node]
        self.drain(node)
        for pod in pods:
            self.delete_pod(pod)
        self.wait(lambda: node not in self.machines.nodes)

    def command(self, line: str) -> Result:
        """Run a command of vcsched against this cluster and its scheduler."""
        options, _, program = line.partition(" -- ")
        where = f"--kubeconfig={self.environment.plane.admin}", f"--daemon={self.environment.scheduler.healthz}"
        done = CliRunner().invoke(main, [*options.split(), *where, *program.split()], catch_exceptions=False)
        print(f"$ vcsched {line}\n{done.output}")
        return done

    # ---------------------------------------------------------------- observations

    @property
    def bought(self) -> int:
        """The number of nodes that were ever bought."""
        return len(self.machines.bought)

    def paid_nodes(self) -> set[str]:
        """Return the bought nodes that still exist."""
        return {name for name, node in self.machines.nodes.copy().items() if POOL in node["metadata"]["labels"]}

    def empty_nodes(self) -> set[str]:
        return self.paid_nodes() - set(self.nodes(""))

    def domains(self, prefix: str, label: str) -> set[str]:
        """Return the values of a label on the nodes of pods."""
        return {self.machines.nodes[node]["metadata"]["labels"][label] for node in self.nodes(prefix)}

    def ranks(self, prefix: str) -> set[str]:
        """Return the UIDs of the running pods. The set changes if one is evicted, even if it is replaced."""
        running = [pod["metadata"] for pod in self.pods(prefix) if pod["status"]["phase"] == "Running"]
        return {meta["uid"] for meta in running if "deletionTimestamp" not in meta}

    def request_pods(self) -> list[Obj]:
        pods = self.environment.kubelet.pods.copy()
        return [pod for (namespace, _), pod in pods.items() if namespace != self.namespace]

    def reasons(self, prefix: str) -> set[str]:
        """Return the reasons why pods are not scheduled, as autoscalers read them."""
        conditions = [each for pod in self.pods(prefix) for each in pod["status"].get("conditions", [])]
        return {each["reason"] for each in conditions if each["type"] == "PodScheduled" and each["status"] == "False"}

    def explain(self, job: str) -> str:
        """Return the output of `vcsched explain` as one line."""
        return " ".join(self.command(f"explain job/{job} -n {self.namespace}").output.split())

    def wait(self, condition: Callable[[], object], within_s: float = PATIENCE_S) -> None:
        """Wait until a condition holds; fail with the state of all pods and nodes if it does not."""
        deadline = time.monotonic() + within_s
        while not condition():
            assert time.monotonic() < deadline, f"not within {within_s:.0f} s\n{self.report()}"
            self._pause()

    def stays(self, condition: Callable[[], object], for_s: float = PURCHASE_S) -> None:
        """Assert that a condition holds now and for some time."""
        end = time.monotonic() + for_s
        while time.monotonic() < end:
            assert condition(), self.report()
            self._pause()

    def expect_settled(self, bought: int) -> None:
        """Assert that no node stays empty, no request pod is left, and exactly so many nodes were ever bought."""
        self.wait(lambda: not self.empty_nodes() and not self.request_pods())
        self.stays(lambda: self.bought == bought and not self.request_pods())

    def report(self) -> str:
        return (
            f"{super().report()}\nnodes: {self.bought} bought, {len(self.paid_nodes())} left, "
            f"{len(self.empty_nodes())} empty; request pods: {len(self.request_pods())}; "
            f"reasons: {sorted(self.reasons(''))}\nlogs: {self.environment.plane.folder}"
        )

    def _pause(self) -> None:
        """Check what must hold at all times, and sleep briefly."""
        if self.machines.error is not None:
            raise self.machines.error
        for pod in self.request_pods():
            assert "nodeName" not in pod["spec"], f"a request pod is bound: {pod}"
            assert not any("projected" in each for each in pod["spec"].get("volumes", [])), f"it has a token: {pod}"
        time.sleep(0.2)
