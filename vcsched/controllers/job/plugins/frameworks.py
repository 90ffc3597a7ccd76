"""The job plugins that configure one framework each: pytorch, tensorflow, mpi, ray and hcclrank."""

import json
import math
import shlex
from collections.abc import Iterable, Mapping
from functools import cached_property
from itertools import takewhile
from typing import ClassVar, override

from vcsched.controllers import kinds, quota
from vcsched.controllers.job.plugins.base import Companion, Plugin, Value, add_env, all_containers, open_port
from vcsched.controllers.job.spec import Task
from vcsched.controllers.objects import Obj
from vcsched.kube import keys

_WORKER = "worker"
_WORKERS: Mapping[str, Value] = {"worker": "", "workers": ""}
_ROLES: Mapping[str, Value] = {"master": "master", **_WORKERS}
_ACCELERATORS = frozenset((
    "amd.com/gpu", "cambricon.com/mlu", "dcu.com/gpu", "metax-tech.com/gpu", keys.NVIDIA_GPU,
    *(f"{keys.ASCEND_PREFIX}{model}" for model in ("310", "310P", "910", "910B")),
))  # fmt: skip

_WAIT_FOR_MASTER = """end=`date +%s`; end=`expr "$end" + "$3"`
until nc -z -w 2 "$1" "$2"; do
  if [ "`date +%s`" -ge "$end" ]; then echo "$1:$2 did not answer within $3 s"; exit 1; fi
  sleep 2
done"""  # no $(…), which the kubelet reads as a reference to a variable


class Framework(Plugin):
    """A plugin whose workers are the pods of one or more tasks, which `--workers` or else `--worker` lists."""

    @override
    def warnings(self) -> list[str]:
        missing = [name for name in self._named_workers if name not in self.job.tasks]
        return super().warnings() + [f"the worker task {name[:80]!r} is not found" for name in missing[:1]]

    @cached_property
    def workers(self) -> dict[str, Task]:
        """The worker tasks that exist, by name, in the order of the flag."""
        return {name: self.job.tasks[name] for name in self._named_workers or [_WORKER] if name in self.job.tasks}

    @cached_property
    def ranked(self) -> dict[str, Task]:
        """The tasks whose pods have a rank, by name: the master, and then the workers."""
        master = self.role("master")
        return ({master.name: master} if master else {}) | self.workers

    @property
    def _named_workers(self) -> list[str]:
        return self.flags.names("workers") or self.flags.names("worker")


class PyTorch(Framework):
    """Sets the variables of `torch.distributed`'s `env://` rendezvous."""

    name = "pytorch"
    defaults: ClassVar[Mapping[str, Value]] = {
        **_ROLES,
        "port": 23456,
        "wait-master-enabled": False,
        "wait-master-timeout": 300,
        "wait-master-image": "busybox:1.36.1",
        "world-size-calculation": "pods",
        "accelerator-resources": "",
    }
    choices: ClassVar[Mapping[str, tuple[str, ...]]] = {"world-size-calculation": ("pods", "gpus")}

    @cached_property
    def _world_size(self) -> int:
        """The number of ranked pods, or of their accelerators if the flags ask for that and there are any."""
        tasks, accelerators = self.ranked.values(), 0
        if self.flags.text("world-size-calculation") == "gpus":
            names = _ACCELERATORS.union(self.flags.names("accelerator-resources"))
            accelerators = sum(task.replicas * _amount_per_pod(task, names) for task in tasks)
        return accelerators or sum(task.replicas for task in tasks)

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        master, port = self.role("master"), self.flags.number("port")
        if master is None:
            return
        address = self.host(master, 0)
        env: dict[str, object] = {"MASTER_ADDR": address, "MASTER_PORT": port, "WORLD_SIZE": self._world_size}
        if task.name in self.ranked:
            env["RANK"] = _pods_before(task, self.ranked.values()) + index
            if task is not master and self.flags.is_on("wait-master-enabled"):
                arguments = [address, str(port), self.flags.text("wait-master-timeout")]
                waiter = {"name": "wait-for-master", "image": self.flags.text("wait-master-image")}
                command = ["sh", "-c", _WAIT_FOR_MASTER, "wait-for-master", *arguments]
                pod["spec"].setdefault("initContainers", []).append({**waiter, "command": command})
        add_env(pod["spec"]["containers"], env)
        open_port(pod["spec"]["containers"], "pytorchjob-port", port)


class TensorFlow(Framework):
    """Sets `TF_CONFIG`."""

    name = "tensorflow"
    _TYPES = ("ps", _WORKER, "chief", "evaluator")
    defaults: ClassVar[Mapping[str, Value]] = {**{role: role for role in _TYPES}, **_WORKERS, "port": 2222}

    @cached_property
    def _tasks(self) -> dict[str, dict[str, Task]]:
        """The tasks of each of TensorFlow's task types, by name."""
        single = {role: {task.name: task} if (task := self.role(role)) else {} for role in self._TYPES}
        return single | {_WORKER: self.workers}

    @cached_property
    def _cluster_bytes(self) -> int:
        return sum(self.hosts_bytes(task) for tasks in self._tasks.values() for task in tasks.values())

    @cached_property
    def _cluster(self) -> dict[str, list[str]]:
        port = self.flags.number("port")
        roles = {
            role: [f"{host}:{port}" for task in tasks.values() for host in self.hosts(task)]
            for role, tasks in self._tasks.items()
        }
        return {role: hosts for role, hosts in roles.items() if hosts}

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        if self.job.replicas > 1:
            role = next((role for role, tasks in self._tasks.items() if task.name in tasks), task.name)
            if task.name in self._tasks.get(role, ()):
                index += _pods_before(task, self._tasks[role].values())
            config = {"cluster": self._cluster, "task": {"type": role, "index": index}}
            add_env(pod["spec"]["containers"], {"TF_CONFIG": json.dumps(config, separators=(",", ":"))})

    @override
    def container_bytes(self, task: Task) -> int:
        return super().container_bytes(task) + self._cluster_bytes


class Mpi(Framework):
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
            hosts = (host for worker in self.workers.values() for host in self.hosts(worker))
            add_env(all_containers(pod), {"MPI_HOST": ",".join(hosts)})

    @override
    def container_bytes(self, task: Task) -> int:
        workers = self.workers.values() if task is self.role("master") else ()
        return super().container_bytes(task) + sum(map(self.hosts_bytes, workers))


class Ray(Framework):
    """Starts a Ray cluster, and a Service for its head."""

    name = "ray"
    defaults: ClassVar[Mapping[str, Value]] = {
        "head": "head",
        "headContainer": "head",
        **_WORKERS,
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
            elif task.name in self.workers and container.get("name") == self.flags.text("workerContainer"):
                address = shlex.quote(f"{self.host(head, 0)}:{gcs}")
                container["command"] = ["sh", "-c", f"ray start --block --address={address}"]


class HcclRank(Framework):
    """Annotates each pod with its rank, from which the rank table of Ascend NPUs is built."""

    name = "hcclrank"
    defaults: ClassVar[Mapping[str, Value]] = _ROLES

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        variables = (one for container in pod["spec"]["containers"] for one in reversed(container.get("env", ())))
        rank = next((one["value"] for one in variables if one.get("name") == "RANK" and one.get("value")), None)
        if rank is None and task.name in self.ranked:
            rank = _pods_before(task, self.ranked.values()) + index
        if rank is not None:
            pod["metadata"]["annotations"][keys.HCCL_RANK] = str(rank)


def _pods_before(task: Task, tasks: Iterable[Task]) -> int:
    """Return the number of pods in the tasks that precede `task` in `tasks`."""
    return sum(each.replicas for each in takewhile(lambda each: each is not task, tasks))


def _amount_per_pod(task: Task, resources: frozenset[str]) -> int:
    """Return the sum of some resources over the containers of a task's pod, without its init containers."""
    requests = (quota.container_amounts(container, "requests") for container in task.pod_spec["containers"])
    return sum(math.ceil(amount) for each in requests for name, amount in each.items() if name in resources)
