"""Workloads other than Jobs. Their pods run until they are deleted, and only those of a vcjob are replaced."""

from copy import deepcopy

from tests.system.week.clock import stamp
from tests.system.week.cluster.manifests import api_object, definition, pod_template
from tests.system.week.objects import GPU, Job
from tests.system.week.scaling.packing import controller_of

_SPARK = "sparkoperator.k8s.io/v1beta2"
_SHUTDOWN_S = 20


class Workloads:
    """Creates them, and stands in for their kubelets, the Deployment controller and Spark."""

    def __init__(self, api, clock):
        self._api, self._clock = api, clock
        self._on_start = {}  # by pod name
        api.create(definition(_SPARK, "SparkApplication", "Namespaced"))
        api.watch("v1", "Pod", self._pod_changed)

    def running(self, name):
        """Return the running pods of a workload."""
        pods = [pod for pod in self._api.list("v1", "Pod").values() if pod["metadata"]["name"].startswith(f"{name}-")]
        return [
            pod for pod in pods if pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]
        ]

    def vcjob(self, name, team, size, **options):
        task = {"name": "worker", "replicas": size, "template": pod_template(Job(name, team, **options))}
        spec = {"schedulerName": "volcano", "queue": team, "minAvailable": size, "tasks": [task]}
        spec["priorityClassName"] = task["template"]["spec"]["priorityClassName"]
        self._api.create(api_object("batch.volcano.sh/v1alpha1", "Job", {"name": name, "namespace": team}, spec=spec))

    def deployment(self, name, team, size, **options):
        template = pod_template(Job(name, team, **options))
        template["metadata"]["labels"], template["spec"]["restartPolicy"] = {"app": name}, "Always"
        spec = {"replicas": size, "selector": {"matchLabels": {"app": name}}, "template": template}
        owner = self._api.create(api_object("apps/v1", "Deployment", {"name": name, "namespace": team}, spec=spec))
        owner = self._api.create(api_object("apps/v1", "ReplicaSet", _owned_by(owner, f"{name}-1"), spec=spec))
        for number in range(size):
            self._create_pod(owner, f"{name}-1-{number}", template["spec"], {"app": name})

    def spark(self, name, team, executors, gpus, late_s=10):
        """Create a SparkApplication, whose driver creates the executors `late_s` after it has started."""
        driver, executor = (pod_template(Job(name, team, gpus=count))["spec"] for count in (0, gpus))
        role = {"schedulerName": "volcano", "cores": 1, "memory": "1g"}
        more = {"instances": executors, "gpu": {"name": GPU, "quantity": gpus}, "tolerations": executor["tolerations"]}
        spec = {"type": "Scala", "mode": "cluster", "image": "work", "driver": role, "executor": role | more}
        owner = self._api.create(api_object(_SPARK, "SparkApplication", {"name": name, "namespace": team}, spec=spec))
        labels = {"sparkoperator.k8s.io/app-name": name, "spark-app-selector": f"spark-{name}"}
        pod = self._create_pod(owner, f"{name}-driver", driver, labels | {"spark-role": "driver"})

        def create_executors():
            for number in range(executors):
                self._create_pod(pod, f"{name}-exec-{number}", executor, labels | {"spark-role": "executor"})

        self._on_start[f"{name}-driver"] = late_s, create_executors

    def _create_pod(self, owner, name, spec, labels):
        return self._api.create(
            api_object("v1", "Pod", _owned_by(owner, name) | {"labels": labels}, spec=deepcopy(spec))
        )

    def _pod_changed(self, old, new):
        if not (old and new) or controller_of(new)["apiVersion"] == "batch/v1":
            return
        if new["spec"].get("nodeName") != old["spec"].get("nodeName"):
            self._api.set_status(new, {"Ready": "True"}, phase="Running", startTime=stamp(self._clock.now))
            if timer := self._on_start.pop(new["metadata"]["name"], None):
                self._clock.after(*timer)
        if "deletionTimestamp" in new["metadata"] and "deletionTimestamp" not in old["metadata"]:
            self._clock.after(_SHUTDOWN_S, self._end, new["metadata"]["uid"])

    def _end(self, uid):
        for pod in self._api.list("v1", "Pod").values():
            if pod["metadata"]["uid"] == uid:
                self._api.delete(pod, gracePeriodSeconds=0)


def _owned_by(owner, name):
    meta = owner["metadata"]
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": meta["name"], "uid": meta["uid"]}
    return {"name": name, "namespace": meta["namespace"], "ownerReferences": [reference | {"controller": True}]}
