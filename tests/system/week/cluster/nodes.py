"""What administrators and failures do to nodes, with the reactions of Kubernetes' node controller."""

from tests.system.week.clock import MINUTE, stamp
from tests.system.week.cluster import manifests
from tests.system.week.objects import CORDONED, GPU, MAINTENANCE, UNREACHABLE

_TOLERATION_S = 5 * MINUTE


class Nodes:
    def __init__(self, api, clock, kubelets, jobs):
        self.daemon_pods = []
        self._api, self._clock, self._kubelets, self._jobs = api, clock, kubelets, jobs

    def list(self):
        return self._api.list("v1", "Node")

    def add(self, name, *arguments, **options):
        """Add a node and its DaemonSet pod; the arguments are those of `manifests.node`."""
        self.register(manifests.node(name, *arguments, **options))

    def register(self, node):
        self._api.create(node)
        self.daemon_pods.append(self._api.create(manifests.daemon_pod(node["metadata"]["name"])))
        self._api.set_status(self.daemon_pods[-1], phase="Running")

    def remove(self, name):
        """Delete a node, and its pods as the pod garbage collector does."""
        self._api.delete(self._node(name))
        self.daemon_pods = [pod for pod in self.daemon_pods if pod["spec"]["nodeName"] != name]
        for pod in self._api.list("v1", "Pod").values():
            if pod["spec"].get("nodeName") == name:
                self._api.set_status(pod, {"DisruptionTarget": "True"}, "DeletionByPodGC")
                self._api.delete(pod, gracePeriodSeconds=0)

    def announce_maintenance(self, name, in_s, for_s):
        start = self._clock.now + in_s
        annotations = {MAINTENANCE: f"{stamp(start)}/{stamp(start + for_s)}"}
        self._api.patch(self._node(name), {"metadata": {"annotations": annotations}})

    def cordon(self, name):
        self.set_taint(name, CORDONED, ["NoSchedule"], unschedulable=True)

    def drain(self, name):
        self.cordon(name)
        self._evict(name, "EvictionByEvictionAPI")

    def uncordon(self, name):
        self.set_taint(name, CORDONED, [], unschedulable=None)

    def fail(self, name):
        """Silence a kubelet. Its pods are deleted after five minutes, and stay Terminating until it is back."""
        self._kubelets.silent.add(name)
        self._api.set_status(self._node(name), {"Ready": "Unknown"})
        self.set_taint(name, UNREACHABLE, ["NoSchedule", "NoExecute"])
        for pod in self._pods_on(name):
            self._api.set_status(pod.obj, {"Ready": "False"})
        self._clock.after(_TOLERATION_S, self._evict_if_silent, name)

    def repair(self, name):
        """Reboot a failed node, which ends its pods."""
        self._kubelets.silent.discard(name)
        self._api.set_status(self._node(name), {"Ready": "True"})
        self.set_taint(name, UNREACHABLE, [])
        for pod in self._pods_on(name):
            self._kubelets.end(pod, "Failed")

    def set_healthy_gpus(self, name, count):
        self._api.set_status(self._node(name), allocatable={GPU: str(count)})

    def _evict_if_silent(self, name):
        if name in self._kubelets.silent:
            self._evict(name, "DeletionByTaintManager")

    def _evict(self, name, reason):
        for pod in self._pods_on(name):
            self._api.set_status(pod.obj, {"DisruptionTarget": "True"}, reason)
            self._api.delete(pod.obj)

    def set_taint(self, name, key, effects, **spec):
        taints = [each for each in self._node(name)["spec"]["taints"] if each["key"] != key]
        taints += [{"key": key, "effect": effect} for effect in effects]
        self._api.patch(self._node(name), {"spec": {"taints": taints, **spec}})

    def _pods_on(self, name):
        return [pod for job in self._jobs.values() for pod in job.pods if pod.node == name]

    def _node(self, name):
        return self._api.get("v1", "Node", name)
