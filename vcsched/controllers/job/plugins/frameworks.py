"""The job plugins that configure one framework each: pytorch, tensorflow, mpi, ray and hcclrank."""

import json
import shlex
from collections.abc import Mapping
from functools import cached_property
from typing import ClassVar, override

from vcsched.controllers import kinds
from vcsched.controllers.job.plugins.base import Companion, Plugin, Value, add_env, all_containers, open_port
from vcsched.controllers.job.spec import Task
from vcsched.controllers.objects import Obj
from vcsched.kube import keys

_ROLES: Mapping[str, Value] = {"master": "master", "worker": "worker"}

_WAIT_FOR_MASTER = """end=`date +%s`; end=`expr "$end" + "$3"`
until nc -z -w 2 "$1" "$2"; do
  if [ "`date +%s`" -ge "$end" ]; then echo "$1:$2 did not answer within $3 s"; exit 1; fi
  sleep 2
done"""  # no $(…), which the kubelet reads as a reference to a variable


class PyTorch(Plugin):
    """Sets the variables of `torch.distributed`'s `env://` rendezvous."""

    name = "pytorch"
    defaults: ClassVar[Mapping[str, Value]] = {
        **_ROLES,
        "port": 23456,
        "wait-master-enabled": False,
        "wait-master-timeout": 300,
        "wait-master-image": "busybox:1.36.1",
    }

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        master, port = self.role("master"), self.flags.number("port")
        if master is None:
            return
        address = self.host(master, 0)
        size = master.replicas + self.replicas("worker")
        env: dict[str, object] = {"MASTER_ADDR": address, "MASTER_PORT": port, "WORLD_SIZE": size}
        if task is master:
            env["RANK"] = index
        elif task is self.role("worker"):
            env["RANK"] = master.replicas + index
            if self.flags.is_on("wait-master-enabled"):
                arguments = [address, str(port), self.flags.text("wait-master-timeout")]
                waiter = {"name": "wait-for-master", "image": self.flags.text("wait-master-image")}
                command = ["sh", "-c", _WAIT_FOR_MASTER, "wait-for-master", *arguments]
                pod["spec"].setdefault("initContainers", []).append({**waiter, "command": command})
        add_env(pod["spec"]["containers"], env)
        open_port(pod["spec"]["containers"], "pytorchjob-port", port)


class TensorFlow(Plugin):
    """Sets `TF_CONFIG`."""

    name = "tensorflow"
    _TYPES = ("ps", "worker", "chief", "evaluator")
    defaults: ClassVar[Mapping[str, Value]] = {**{role: role for role in _TYPES}, "port": 2222}

    @cached_property
    def _cluster(self) -> dict[str, list[str]]:
        port = self.flags.number("port")
        roles = {role: [f"{host}:{port}" for host in self.hosts(self.role(role))] for role in self._TYPES}
        return {role: hosts for role, hosts in roles.items() if hosts}

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        if self.job.replicas > 1:
            role = next((role for role in self._TYPES if self.role(role) is task), task.name)
            config = {"cluster": self._cluster, "task": {"type": role, "index": index}}
            add_env(pod["spec"]["containers"], {"TF_CONFIG": json.dumps(config, separators=(",", ":"))})

    @override
    def container_bytes(self, task: Task) -> int:
        return super().container_bytes(task) + sum(self.hosts_bytes(self.role(role)) for role in self._TYPES)


class Mpi(Plugin):
    """Gives the master the hosts of the workers, for `mpiexec --host`."""

    name = "mpi"
    defaults: ClassVar[Mapping[str, Value]] = {**_ROLES, "port": 22}

    @override
    def flaw(self) -> str:
        return self.missing_role("master")

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        open_port(pod["spec"]["containers"], "mpijob-port", self.flags.number("port"))
        if task is self.role("master"):
            add_env(all_containers(pod), {"MPI_HOST": ",".join(self.hosts(self.role("worker")))})

    @override
    def container_bytes(self, task: Task) -> int:
        workers = self.role("worker") if task is self.role("master") else None
        return super().container_bytes(task) + self.hosts_bytes(workers)


class Ray(Plugin):
    """Starts a Ray cluster, and a Service for its head."""

    name = "ray"
    defaults: ClassVar[Mapping[str, Value]] = {
        "head": "head",
        "headContainer": "head",
        "worker": "worker",
        "workerContainer": "worker",
        "port": 6379,
        "dashboardPort": 8265,
        "clientPort": 10001,
    }

    @override
    def flaw(self) -> str:
        return self.missing_role("head")

    @property
    def _ports(self) -> dict[str, int]:
        flags = {"gcs": "port", "dashboard": "dashboardPort", "client-server": "clientPort"}
        return {name: self.flags.number(flag) for name, flag in flags.items()}

    @override
    def companions(self) -> list[Companion]:
        job = self.job
        selector = {keys.JOB_NAME: job.name, keys.JOB_NAMESPACE: job.namespace, keys.TASK_SPEC: self.flags.text("head")}
        ports = [{"name": name, "port": port, "targetPort": port} for name, port in self._ports.items()]
        return [Companion(kinds.SERVICE, f"{job.name}-head-svc", {"spec": {"selector": selector, "ports": ports}})]

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        head = self.job.tasks[self.flags.text("head")]
        gcs, dashboard, client = self._ports.values()
        for container in pod["spec"]["containers"]:
            if task is head and container.get("name") == self.flags.text("headContainer"):
                ports = f"--port={gcs} --dashboard-port={dashboard} --ray-client-server-port={client}"
                container["command"] = ["sh", "-c", f"ray start --head --block --dashboard-host=0.0.0.0 {ports}"]
                for name, port in self._ports.items():
                    open_port([container], name, port)
            elif task is self.role("worker") and container.get("name") == self.flags.text("workerContainer"):
                address = shlex.quote(f"{self.host(head, 0)}:{gcs}")
                container["command"] = ["sh", "-c", f"ray start --block --address={address}"]


class HcclRank(Plugin):
    """Annotates each pod with its rank, from which the rank table of Ascend NPUs is built."""

    name = "hcclrank"
    defaults: ClassVar[Mapping[str, Value]] = _ROLES

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        variables = (one for container in pod["spec"]["containers"] for one in reversed(container.get("env", ())))
        rank = next((one["value"] for one in variables if one.get("name") == "RANK" and one.get("value")), None)
        if rank is None and task is self.role("master"):
            rank = index
        elif rank is None and task is self.role("worker"):
            rank = self.replicas("master") + index
        if rank is not None:
            pod["metadata"]["annotations"][keys.HCCL_RANK] = str(rank)
