"""Instance types, node pools and GPU workloads. By default a pod fills a node."""

from tests.support.e2e.api import Obj
from tests.system.operators import manifests as m

GPU = "nvidia.com/gpu"
GPU_TYPE = "nvidia.com/gpu.product"
ZONE = "topology.kubernetes.io/zone"
POOL = "karpenter.sh/nodepool"
INSTANCE_TYPE = "node.kubernetes.io/instance-type"
ZONES = "abc"
SIZES = {
    "gpu": {"cpu": "32", "memory": "256Gi", "pods": "110", GPU: "8"},
    "cpu": {"cpu": "32", "memory": "256Gi", "pods": "110"},
}
NODE_CLASS = m.manifest("karpenter.kwok.sh/v1alpha1", "KWOKNodeClass", "default", nodeRegistrationDelay="1s")


def instance_types() -> list[Obj]:
    """Return the kwok provider's catalog. All zones cost the same, so it picks one at random for each node."""
    on_demand = _one_of("karpenter.sh/capacity-type", "on-demand")
    offerings = [{"Price": 1, "Available": True, "Requirements": [on_demand, _one_of(ZONE, zone)]} for zone in ZONES]
    common = {"architecture": "amd64", "operatingSystems": ["linux"], "offerings": offerings}
    return [{"name": name, "resources": size, **common} for name, size in SIZES.items()]


def pool(maximum: int, name: str = "gpu", *, size: str = "gpu", zones: str = "a", labels: Obj | None = None) -> Obj:
    """Return a NodePool of 0 to `maximum` nodes, which are consolidated after a second. Each letter is a zone."""
    node = {
        "nodeClassRef": {"group": "karpenter.kwok.sh", "kind": "KWOKNodeClass", "name": "default"},
        "requirements": [_one_of(INSTANCE_TYPE, size), _one_of(ZONE, *zones)],
    }
    limited = GPU if GPU in SIZES[size] else "cpu"
    return m.manifest(
        "karpenter.sh/v1",
        "NodePool",
        name,
        template={"metadata": {"labels": labels or {}}, "spec": node},
        limits={limited: str(maximum * int(SIZES[size][limited]))},
        disruption={"consolidateAfter": "1s", "budgets": [{"nodes": "100%"}]},
    )


def fixed_node(name: str, size: str = "gpu", zone: str = "a") -> Obj:
    """Return a node that belongs to no pool."""
    labels = {"kubernetes.io/hostname": name, INSTANCE_TYPE: size, ZONE: zone}
    return m.with_metadata(m.manifest("v1", "Node", name), labels=labels)


def template(gpus: int = 8, *, queue: str = "", within: str = "", **spec: object) -> Obj:
    """Return a pod template. `within` is a node label that must have one value for the whole gang."""
    pod = m.template(1, restartPolicy="Never", **spec)
    if gpus:
        pod["spec"]["containers"][0]["resources"]["limits"] = {GPU: str(gpus)}
    annotations = {m.QUEUE: queue, "vcsched.io/topology-required": within}
    return pod | {"metadata": {"annotations": {key: value for key, value in annotations.items() if value}}}


def job(name: str, pods: int, gpus: int = 8, *, is_gang: bool = True, **options) -> Obj:
    """Return a batch Job; `options` are those of `template`."""
    spec = {"completionMode": "Indexed" if is_gang else "NonIndexed", "completions": pods, "parallelism": pods}
    return m.manifest("batch/v1", "Job", name, template=template(gpus, **options), **spec)


def vcjob(name: str, pods: int) -> Obj:
    task = {"name": "worker", "replicas": pods, "template": template()}
    spec = {"schedulerName": "volcano", "queue": "default", "minAvailable": pods, "tasks": [task]}
    return m.manifest("batch.volcano.sh/v1alpha1", "Job", name, **spec)


def spark_crd() -> Obj:
    """Return a CRD of SparkApplications without a schema."""
    group, names = "sparkoperator.k8s.io", {"kind": "SparkApplication", "plural": "sparkapplications"}
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1beta2", "served": True, "storage": True, "schema": schema}
    spec = {"group": group, "scope": "Namespaced", "names": names, "versions": [version]}
    crd = m.manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"sparkapplications.{group}", **spec)
    return m.with_metadata(crd, annotations={"api-approved.kubernetes.io": "unapproved"})


def spark_application(name: str, executors: int) -> Obj:
    driver = {"schedulerName": "volcano", "cores": 1, "memory": "1g"}
    executor = driver | {"instances": executors, "gpu": {"name": GPU, "quantity": 8}}
    spec = {"type": "Scala", "mode": "cluster", "driver": driver, "executor": executor}
    return m.manifest("sparkoperator.k8s.io/v1beta2", "SparkApplication", name, **spec)


def spark_pod(name: str, owner: Obj) -> Obj:
    """Return the pod APPLICATION-driver or APPLICATION-executor-N. `owner` is the stored application or driver."""
    application, role, *_ = name.split("-")
    labels = {"sparkoperator.k8s.io/app-name": application, "spark-app-selector": application, "spark-role": role}
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True}
    reference |= {key: owner["metadata"][key] for key in ("name", "uid")}
    pod = m.manifest("v1", "Pod", name, **template(8 if role == "executor" else 0)["spec"])
    pod["spec"]["containers"][0]["resources"]["requests"]["memory"] = "1408Mi"
    return m.with_metadata(pod, labels=labels, ownerReferences=[reference])


def _one_of(key: str, *values: str) -> Obj:
    return {"key": key, "operator": "In", "values": list(values)}
