"""Stand-ins for the controllers of Deployments, ReplicaSets, StatefulSets and disruption budgets."""

import math
from collections import Counter
from copy import deepcopy
from dataclasses import replace

from tests.system.week.clock import MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.manifests import api_object
from tests.system.week.company.quotas import is_admitted
from tests.system.week.judge.manifests import is_ready

_SURGE, _UNAVAILABLE = 0.25, 0.25  # Kubernetes' defaults for a rolling update
_DESIRED_REPLICAS = "deployment.kubernetes.io/desired-replicas"


class Service:
    """A workload that never ends. Its controller acts a second after a change, and each minute under a full quota."""

    def __init__(self, api, clock, owned_pods, job):
        self.name = job.name
        self._api, self._clock, self._owned_pods, self._job = api, clock, owned_pods, job
        self._is_due = False
        owned_pods.watch_pods(self._pod_changed)
        self._wake()

    @property
    def pods(self):
        """The pods that have not ended, oldest first."""
        return list(filter(self._owns, self._owned_pods.pods.values()))

    def _reconcile(self):
        raise NotImplementedError

    def _owns(self, pod):
        return pod.obj["metadata"]["labels"].get("app") == self.name

    def _pod_changed(self, pod, _old):
        if self._owns(pod):
            self._wake()

    def _wake(self):
        if not self._is_due:
            self._is_due = True
            self._clock.after(1, self._act)

    def _act(self):
        self._is_due = False
        if not is_admitted(self._reconcile):
            self._clock.after(MINUTE, self._wake)

    def _create(self, kind, meta, replicas, **labels):
        template, labels = manifests.pod_template(self._job), {"app": self.name, **labels}
        template["metadata"]["labels"], template["spec"]["restartPolicy"] = labels, "Always"
        spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
        return self._api.create(api_object("apps/v1", kind, {"namespace": self._job.team, **meta}, spec=spec))

    def _create_pod(self, owner, **name):
        template = deepcopy(owner["spec"]["template"])
        meta = template["metadata"] | _owned_by(owner) | name
        self._api.create(api_object("v1", "Pod", meta, spec=template["spec"]))


class Notebook(Service):
    """A StatefulSet with one pod, labelled as by Kubeflow."""

    def __init__(self, api, clock, owned_pods, job):
        super().__init__(api, clock, owned_pods, job)
        self._obj = self._create("StatefulSet", {"name": self.name}, 1, **{"notebook-name": self.name})
        owned_pods.follow(self._obj, job)

    def _reconcile(self):
        if not self.pods:
            if failed := self._api.list("v1", "Pod").get(f"{self._job.team}/{self.name}-0"):
                self._api.delete(failed)
            self._create_pod(self._obj, name=f"{self.name}-0")


class Server(Service):
    """A Deployment. `budget` is the spec of its PodDisruptionBudget, with a number of pods, or None."""

    def __init__(self, api, clock, owned_pods, job, replicas, budget):
        super().__init__(api, clock, owned_pods, job)
        self._replicas, self._sets, self._sizes = replicas, {}, {}  # ReplicaSets by name, oldest first
        self._obj = self._create("Deployment", {"name": self.name}, replicas)
        self._budget = budget and api.create(
            manifests.disruption_budget(self.name, job.team, {"app": self.name}, **budget)
        )
        self.roll()

    @property
    def running(self):
        return [pod.job for pod in self.pods if pod.node and not pod.is_terminating]

    @property
    def pending(self):
        return [pod.job for pod in self.pods if not pod.node]

    def scale(self, replicas):
        self._replicas = replicas
        self._api.patch(self._obj, {"spec": {"replicas": replicas}})
        self._wake()

    def roll(self):
        """Begin a rolling update to a new ReplicaSet."""
        revision = f"v{len(self._sets) + 1}"
        name = f"{self.name}-{revision}"
        meta = _owned_by(self._obj) | {"name": name}
        self._sets[name], self._sizes[name] = self._create("ReplicaSet", meta, 0, **{"pod-template-hash": revision}), 0
        self._owned_pods.follow(self._sets[name], replace(self._job, array=name))
        self._wake()

    def _pod_changed(self, pod, old):
        super()._pod_changed(pod, old)
        if self._owns(pod):
            self._write_budget()  # at once, so that a drain cannot use one disruption twice

    def _reconcile(self):
        alive = {
            name: [pod for pod in self.pods if pod.job.array == name and not pod.is_terminating] for name in self._sets
        }
        sizes = self._next_sizes({name: sum(is_ready(pod.obj) for pod in pods) for name, pods in alive.items()})
        if sizes != self._sizes:
            self._sizes = sizes
            self._wake()
        self._write_budget()
        for name, size in sizes.items():
            desired = {_DESIRED_REPLICAS: str(self._replicas)} if size else {}
            self._api.patch(self._sets[name], {"metadata": {"annotations": desired}, "spec": {"replicas": size}})
            for pod in _surplus(alive[name], size):
                self._api.delete(pod.obj)
            for _ in range(size - len(alive[name])):
                self._create_pod(self._sets[name], generateName=f"{name}-")

    def _next_sizes(self, ready):
        """Grow the newest ReplicaSet within the surge, and shrink the others while enough pods stay available.

        `ready` has the number of ready pods of each. The unready pods of all old ReplicaSets go before any ready one.
        """
        sizes, wanted = dict(self._sizes), self._replicas
        *old, new = sizes
        surge = wanted + math.ceil(_SURGE * wanted) - sum(sizes.values())
        sizes[new] = min(wanted, sizes[new] + max(0, surge))
        unready = max(0, sizes[new] - ready[new])
        spare = sum(sizes.values()) - unready - (wanted - math.floor(_UNAVAILABLE * wanted))
        for name, least in [(name, ready[name]) for name in old] + [(name, 0) for name in old]:
            fewer = max(0, min(sizes[name] - least, spare))
            sizes[name] -= fewer
            spare -= fewer
        return sizes

    def _write_budget(self):
        if self._budget:
            spec, healthy = self._budget["spec"], sum(is_ready(pod.obj) for pod in self.pods)
            desired = (
                spec["minAvailable"] if "minAvailable" in spec else max(0, self._replicas - spec["maxUnavailable"])
            )
            status = {"expectedPods": self._replicas, "currentHealthy": healthy, "desiredHealthy": desired}
            self._api.set_status(self._budget, disruptionsAllowed=max(0, healthy - desired), **status)


def _surplus(pods, size):
    """Return the pods that a ReplicaSet deletes: pending before running, unready before ready, then by their deletion
    cost, crowded, and newest."""
    on_node, newest_first = Counter(pod.node for pod in pods), pods[::-1]

    def rank(pod):
        cost = int(pod.obj["metadata"].get("annotations", {}).get("controller.kubernetes.io/pod-deletion-cost", 0))
        return bool(pod.node), is_ready(pod.obj), cost, -on_node[pod.node]

    return sorted(newest_first, key=rank)[: max(0, len(pods) - size)]


def _owned_by(owner):
    meta = owner["metadata"]
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": meta["name"], "uid": meta["uid"]}
    return {"namespace": meta["namespace"], "ownerReferences": [reference | {"controller": True}]}
