"""Manifests of workloads. Each function takes a name, the number of pods, and their template."""

from tests.support.e2e.api import Obj

KUEUE = "kueue.x-k8s.io/v1beta2"
KUEUE_LABEL = {"kueue.x-k8s.io/queue-name": "admitted"}
QUEUE = "scheduling.volcano.sh/queue-name"


def manifest(api_version: str, kind: str, name: str, **spec: object) -> Obj:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def with_metadata(obj: Obj, **fields: Obj) -> Obj:
    return obj | {"metadata": obj["metadata"] | fields}


def template(cpu: int = 8, **spec: object) -> Obj:
    """Return a pod template; by default its pod fills a node."""
    container = {"name": "main", "image": "none", "resources": {"requests": {"cpu": str(cpu)}}}
    return {"spec": {"schedulerName": "volcano", "containers": [container], **spec}}


def plain_pod(name: str, cpu: int = 8, **spec: object) -> Obj:
    return manifest("v1", "Pod", name, **template(cpu, **spec)["spec"])


def replicated_job(name: str, size: int, pod: Obj, **fields: object) -> Obj:
    """Return a part of a JobSet. It spells out the defaults, which JobSet's webhook does not add to an update."""
    pod = {"spec": {"restartPolicy": "OnFailure"} | pod["spec"]}
    job = {"completionMode": "Indexed", "parallelism": size, "completions": size, "template": pod}
    return {"name": name, "template": {"spec": job}, **fields}


def job_set_of(name: str, *jobs: Obj, **spec: object) -> Obj:
    return manifest("jobset.x-k8s.io/v1alpha2", "JobSet", name, replicatedJobs=list(jobs), **spec)


def job_set(name: str, size: int, pod: Obj, **spec: object) -> Obj:
    return job_set_of(name, replicated_job("driver", 1, pod), replicated_job("worker", size - 1, pod), **spec)


def kueue_job_set(name: str, size: int, pod: Obj) -> Obj:
    return with_metadata(job_set(name, size, pod), labels=KUEUE_LABEL)


def leader_worker_set(name: str, size: int, pod: Obj, **spec: object) -> Obj:
    group = {"size": size, "workerTemplate": pod}
    return manifest("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", name, leaderWorkerTemplate=group, **spec)


def ray_cluster(name: str, size: int, pod: Obj, group: Obj | None = None, **spec: object) -> Obj:
    """Return a RayCluster; `group` replaces fields of its worker group."""
    head = {"rayStartParams": {}, "template": pod}
    workers = {"groupName": "w", "replicas": size - 1, "minReplicas": size - 1, "maxReplicas": 10, **head}
    spec |= {"rayVersion": "2.46.0", "headGroupSpec": head, "workerGroupSpecs": [workers | (group or {})]}
    return manifest("ray.io/v1", "RayCluster", name, **spec)


def ray_job(name: str, size: int, pod: Obj, **spec: object) -> Obj:
    cluster = ray_cluster(name, size, pod)["spec"]
    return manifest("ray.io/v1", "RayJob", name, entrypoint="true", rayClusterSpec=cluster, **spec)


def ray_service(name: str, size: int, pod: Obj, head: Obj) -> Obj:
    """Return a RayService. KubeRay probes none of its pods, and deletes a replaced cluster after a second."""
    (container,) = head["spec"]["containers"]
    ports = [{"name": "serve", "containerPort": 8000}, {"name": "dashboard", "containerPort": 8265}]
    cluster = ray_cluster(name, size, pod)["spec"]
    cluster["headGroupSpec"]["template"] = {"spec": head["spec"] | {"containers": [container | {"ports": ports}]}}
    spec = {"excludeHeadPodFromServeSvc": True, "rayClusterDeletionDelaySeconds": 1}
    applications = "applications: [{name: app, import_path: model.app}]"
    return manifest("ray.io/v1", "RayService", name, rayClusterConfig=cluster, serveConfigV2=applications, **spec)


KUBEFLOW = {
    "PyTorchJob": ("pytorchReplicaSpecs", "pytorch"),
    "TFJob": ("tfReplicaSpecs", "tensorflow"),
    "XGBoostJob": ("xgbReplicaSpecs", "xgboost"),
    "JAXJob": ("jaxReplicaSpecs", "jax"),
    "PaddleJob": ("paddleReplicaSpecs", "paddle"),
}
"""For each kind of training-operator, the field of its roles and the name that its container must have."""


def kubeflow_job(name: str, size: int, pod: Obj, kind: str = "PyTorchJob", leader: str = "", **spec: object) -> Obj:
    """Return a job of training-operator: workers, and one pod of the role `leader` if that is given."""
    field, container = KUBEFLOW[kind]
    counts = {leader: 1, "Worker": size - 1} if leader else {"Worker": size}
    role = {"restartPolicy": "OnFailure", "template": _with_container_name(pod, container)}
    roles = {each: role | {"replicas": count} for each, count in counts.items()}
    return manifest("kubeflow.org/v1", kind, name, **{field: roles}, **spec)


def mpi_job(name: str, size: int, pod: Obj, launcher: Obj | None = None, **spec: object) -> Obj:
    roles = {
        "Launcher": {"replicas": 1, "template": launcher or pod},
        "Worker": {"replicas": size - 1, "template": pod},
    }
    return manifest("kubeflow.org/v2beta1", "MPIJob", name, mpiReplicaSpecs=roles, **spec)


def train_job(name: str, size: int, _pod: Obj) -> Obj:
    """Return a TrainJob. The template of its pods is in the `training_runtime` of the same name."""
    spec = {"runtimeRef": {"name": name, "kind": "TrainingRuntime"}, "trainer": {"numNodes": size}}
    return manifest("trainer.kubeflow.org/v1alpha1", "TrainJob", name, **spec)


def training_runtime(name: str, pod: Obj) -> Obj:
    step = {"labels": {"trainer.kubeflow.org/trainjob-ancestor-step": "trainer"}}
    job = {"name": "node", "template": {"metadata": step, "spec": {"template": _with_container_name(pod, "node")}}}
    spec = {"mlPolicy": {"numNodes": 1, "torch": {}}, "template": {"spec": {"replicatedJobs": [job]}}}
    return manifest("trainer.kubeflow.org/v1alpha1", "TrainingRuntime", name, **spec)


def stateful_set(name: str, size: int, pod: Obj) -> Obj:
    spec = {"selector": {"matchLabels": {"app": name}}, "template": pod | {"metadata": {"labels": {"app": name}}}}
    return manifest("apps/v1", "StatefulSet", name, replicas=size, serviceName=name, **spec)


def kueue_queues(name: str) -> list[Obj]:
    """Return the queues behind `KUEUE_LABEL`. Their quota exceeds the cluster, so that vcsched decides what runs."""
    flavor = {"name": name, "resources": [{"name": "cpu", "nominalQuota": 1000}]}
    quota = {"coveredResources": ["cpu"], "flavors": [flavor]}
    return [
        manifest(KUEUE, "ResourceFlavor", name),
        manifest(KUEUE, "ClusterQueue", name, namespaceSelector={}, resourceGroups=[quota]),
        manifest(KUEUE, "LocalQueue", "admitted", clusterQueue=name),
    ]


def queue(name: str, **spec: object) -> Obj:
    return manifest("scheduling.volcano.sh/v1beta1", "Queue", name, weight=1, **spec)


def priority_class(name: str) -> Obj:
    return {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}, "value": 1000}


def _with_container_name(pod: Obj, name: str) -> Obj:
    return {"spec": pod["spec"] | {"containers": [pod["spec"]["containers"][0] | {"name": name}]}}
