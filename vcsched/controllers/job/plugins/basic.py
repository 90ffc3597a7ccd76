"""The job plugins that any distributed program can use: env, svc and ssh."""

import base64
from collections.abc import Mapping
from functools import cached_property
from typing import ClassVar, override

from vcsched.controllers import kinds
from vcsched.controllers.job.plugins.base import (
    ENTRY_BYTES,
    Companion,
    Plugin,
    Value,
    add_env,
    add_volume,
    all_containers,
    host_count,
)
from vcsched.controllers.job.spec import Task
from vcsched.controllers.objects import Obj
from vcsched.kube import keys

_ROOT_SSH = "/root/.ssh"


class Env(Plugin):
    """Gives each pod its index within its task."""

    name = "env"

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        add_env(all_containers(pod), {"VK_TASK_INDEX": index, "VC_TASK_INDEX": index})


class Svc(Plugin):
    """Gives each pod a DNS name and the names of its peers, and admits only traffic from within the job."""

    name = "svc"
    defaults: ClassVar[Mapping[str, Value]] = {
        "publish-not-ready-addresses": False,
        "disable-network-policy": False,
        "inject-hosts-env": True,
    }

    @override
    def flaw(self) -> str:
        return "the name of the job becomes that of a Service and must not contain '.'" if "." in self.job.name else ""

    @override
    def companions(self) -> list[Companion]:
        job = self.job
        labels = {keys.JOB_NAME: job.name, keys.JOB_NAMESPACE: job.namespace}
        publish = self.flags.is_on("publish-not-ready-addresses")
        service = {"clusterIP": "None", "selector": labels, "publishNotReadyAddresses": publish}
        data = {}
        for task in job.spec.tasks:
            hosts = self.hosts(task)
            hosts_key, count_key = _variables(task)
            data[f"{task.name.replace('-', '_')}.host"] = "\n".join(hosts)
            data |= {hosts_key: ",".join(hosts), count_key: str(len(hosts))}
        found = [
            Companion(kinds.SERVICE, job.name, {"spec": service}),
            Companion(kinds.CONFIG_MAP, f"{job.name}-svc", data=data),
        ]
        if not self.flags.is_on("disable-network-policy"):
            members = {"podSelector": {"matchLabels": labels}}
            policy = {**members, "ingress": [{"from": [members]}], "policyTypes": ["Ingress"]}
            found.append(Companion(kinds.NETWORK_POLICY, job.name, {"spec": policy}))
        return found

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        spec, name = pod["spec"], f"{self.job.name}-svc"
        spec["hostname"], _, spec["subdomain"] = self.host(task, index).partition(".")
        add_volume(pod, {"name": name, "configMap": {"name": name}}, {"mountPath": "/etc/volcano"})
        if self.flags.is_on("inject-hosts-env"):
            variables = [key for one in self.job.spec.tasks for key in _variables(one)]
            for container in all_containers(pod):
                container.setdefault("env", []).extend(
                    {"name": key, "valueFrom": {"configMapKeyRef": {"name": name, "key": key}}} for key in variables
                )

    @override
    def data_bytes(self) -> int:
        return 2 * self.all_hosts_bytes

    @override
    def container_bytes(self, task: Task) -> int:
        return super().container_bytes(task) + (self._env_bytes if self.flags.is_on("inject-hosts-env") else 0)

    @cached_property
    def _env_bytes(self) -> int:
        variables = (key for task in self.job.spec.tasks for key in _variables(task))
        return sum(ENTRY_BYTES + len(self.job.name) + 2 * len(key) for key in variables)


class Ssh(Plugin):
    """Lets the pods of a job log in to each other over SSH, with a key pair that belongs to the job."""

    name = "ssh"
    defaults: ClassVar[Mapping[str, Value]] = {
        "ssh-key-file-path": _ROOT_SSH,
        "ssh-private-key": "",
        "ssh-public-key": "",
        "ssh-port": 22,
    }

    @override
    def flaw(self) -> str:
        if bool(self.flags.text("ssh-private-key")) != bool(self.flags.text("ssh-public-key")):
            return "give both --ssh-private-key and --ssh-public-key, or neither"
        return ""

    @override
    def companions(self) -> list[Companion]:
        lines = ["StrictHostKeyChecking no", "UserKnownHostsFile /dev/null"]
        for host in (host for task in self.job.spec.tasks for host in self.hosts(task)):
            port = self.flags.number("ssh-port")
            lines += [f"Host {host.partition('.')[0]} {host}", f"  HostName {host}", f"  Port {port}"]
        config = {"config": _base64("\n".join(lines) + "\n")}
        return [Companion(kinds.SECRET, f"{self.job.name}-ssh", data=config, generate=self._keys)]

    @override
    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        name, path = f"{self.job.name}-ssh", self.flags.text("ssh-key-file-path")
        # In a sub-path, because sshd refuses keys in the world-writable root of a Secret volume.
        items = [{"key": key, "path": f".ssh/{key}"} for key in ("id_rsa", "id_rsa.pub", "authorized_keys", "config")]
        secret = {"secretName": name, "items": items, "defaultMode": 0o600 if path == _ROOT_SSH else 0o644}
        add_volume(pod, {"name": name.replace(".", "-"), "secret": secret}, {"mountPath": path, "subPath": ".ssh"})

    @override
    def data_bytes(self) -> int:
        total, words = 0, len(f"Host\n  HostName\n  Port {self.flags.number('ssh-port')}\n")
        for task in self.job.spec.tasks:  # each host is named three times, once without its domain
            domain = self.host(task, 0).partition(".")[2]
            total += 3 * self.hosts_bytes(task) + host_count(task) * (words - len(domain) - 1)
        return total

    @override
    def container_bytes(self, task: Task) -> int:
        return super().container_bytes(task) + len(self.flags.text("ssh-key-file-path"))

    def _keys(self) -> dict[str, str]:
        private, public = self.flags.text("ssh-private-key"), self.flags.text("ssh-public-key")
        if not private:
            private, public = _new_key_pair()
        return {"id_rsa": _base64(private), "id_rsa.pub": _base64(public), "authorized_keys": _base64(public)}


def _variables(task: Task) -> tuple[str, str]:
    stem = task.name.replace("-", "_").upper()
    return f"VC_{stem}_HOSTS", f"VC_{stem}_NUM"


def _new_key_pair() -> tuple[str, str]:
    # Imported here: most clusters never use this plugin.
    from cryptography.hazmat.primitives.asymmetric import rsa
    from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    private = key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption())
    return private.decode(), key.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode() + "\n"


def _base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
