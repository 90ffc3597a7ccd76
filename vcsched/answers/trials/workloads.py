"""Predicts the pods and PodGroups that controllers create for a workload in a manifest.

The API server's defaults are not filled in here.
"""

import itertools
from collections.abc import Callable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.trials.defaults import ManifestError, Obj
from vcsched.kube import keys
from vcsched.kube.workloads import kinds, owners
from vcsched.kube.workloads.deferred import resumes_itself
from vcsched.kube.workloads.described import KindDescription
from vcsched.kube.workloads.outline import FieldError, at, mapping
from vcsched.kube.workloads.pods import pod_of

if TYPE_CHECKING:
    from vcsched.kube.objects import PriorityClass

type Classes = Mapping[str, PriorityClass]

LATE = "comes late"
"""The annotation that marks a predicted pod which its operator creates only after other pods have nodes.

A trial does not create such a pod, because the real scheduler would not see it at first either.
"""
_RAY_SUBMITTER: Obj = {"requests": {"cpu": "500m", "memory": "200Mi"}, "limits": {"cpu": "1", "memory": "1Gi"}}


def why_no_pods(obj: Obj) -> str:
    """Return why the controller of a workload creates no pod, or ""."""
    spec = obj["spec"]
    is_deferred = (obj.get("apiVersion"), obj.get("kind")) == ("batch/v1", "Job") and resumes_itself(obj)
    for field in () if is_deferred else ("suspend", "paused"):
        if spec.get(field) or at(spec, f"runPolicy.{field}"):
            return f"spec.{field} is true, so no pods are created; set it to false"
    for field in ("replicas", "parallelism", "completions"):
        if spec.get(field) == 0:
            return f"spec.{field} is 0, so no pods are created"
    return ""


def _count(spec: Obj, field: str, default: int = 1) -> int:
    count = spec.get(field, default)
    if type(count) is not int or count < 0:
        raise ManifestError(f"spec.{field} is {count!r}; it must be a whole number, 0 or more")
    return count


def _pod(owner: Obj, number: int, labels: Obj, annotations: Obj | None = None, volumes: Any = ()) -> Obj:
    meta, template = owner["metadata"], owner["spec"].get("template")
    if not isinstance(template, dict):
        raise ManifestError("spec.template is missing")
    own, spec = template.get("metadata", {}), template.get("spec", {})
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": meta["name"], "uid": meta["uid"]}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": f"{meta['name']}-{number}",
            "namespace": meta["namespace"],
            "labels": own.get("labels", {}) | labels,
            "annotations": own.get("annotations", {}) | (annotations or {}),
            "ownerReferences": [{**reference, "controller": True}],
        },
        "spec": {**spec, "volumes": [*spec.get("volumes", ()), *volumes]} if volumes else spec,
    }


def _job(obj: Obj, _: Classes) -> Iterator[Obj]:
    spec, name, uid = obj["spec"], obj["metadata"]["name"], obj["metadata"]["uid"]
    if spec.get("managedBy", keys.JOB_CONTROLLER) != keys.JOB_CONTROLLER:
        raise ManifestError(f"spec.managedBy is {spec['managedBy']}, whose pods cannot be predicted")
    labels = {"job-name": name, keys.BATCH_JOB_NAME: name, "controller-uid": uid, keys.BATCH_CONTROLLER_UID: uid}
    for field in ("parallelism", "completions"):
        _count(spec, field)
    for number in range(owners.job(obj).pod_sets[0].count):
        index = {keys.COMPLETION_INDEX: str(number)} if spec.get("completionMode") == "Indexed" else {}
        yield _pod(obj, number, index if spec.get("manualSelector") else labels | index, index)


def _replicas(obj: Obj, _: Classes) -> Iterator[Obj]:
    labels = {"pod-template-hash": obj["metadata"]["uid"]} if obj["kind"] == "Deployment" else {}
    for number in range(_count(obj["spec"], "replicas")):
        yield _pod(obj, number, labels)


def _stateful_set(obj: Obj, _: Classes) -> Iterator[Obj]:
    spec, meta = obj["spec"], obj["metadata"]
    first = _count(spec.get("ordinals", {}), "start", 0)
    claims = [template.get("metadata", {}).get("name", "") for template in spec.get("volumeClaimTemplates", ())]
    for number in range(first, first + _count(spec, "replicas")):
        name = f"{meta['name']}-{number}"
        labels = {keys.STATEFUL_POD_NAME: name, keys.POD_INDEX: str(number), "controller-revision-hash": meta["uid"]}
        volumes = [{"name": claim, "persistentVolumeClaim": {"claimName": f"{claim}-{name}"}} for claim in claims]
        yield _pod(obj, number, labels, volumes=volumes)


def _vcjob(obj: Obj, classes: Classes) -> Iterator[Obj]:
    """Yield the PodGroup and the first pods of a vcjob, built by the job controller's own functions.

    Those functions are imported here, so that only a trial loads them and not the daemon.
    """
    from vcsched.controllers.job import manifests, spec, validation

    try:
        job = spec.read_job(obj, "volcano")
    except ValueError as error:
        raise ManifestError(str(error)) from None
    if flaws := validation.flaws(job):
        raise ManifestError(flaws[0])
    group = manifests.pod_group(job, lambda name: classes[name].value if name in classes else 0)
    yield {"apiVersion": keys.SCHEDULING_API, "kind": "PodGroup", **group}
    for task in job.spec.tasks:
        if not task.prerequisites:
            for index in range(task.replicas):
                pod = manifests.pod(job, task, index, manifests.group_name(job), {}, ())
                yield {"apiVersion": "v1", "kind": "Pod", **pod}


def _operated(obj: Obj, _: Classes) -> Iterator[Obj]:
    """Yield the pods that an operator creates for a workload such as a JobSet or a PyTorchJob.

    The pods follow from the same `Outline` from which the scheduler derives the workload's gang. Pods that the operator
    creates late are marked with `LATE`. Intermediate Jobs and StatefulSets are left out.
    """
    source = kinds.BY_KIND[obj["apiVersion"], obj["kind"]]
    outline, numbers, meta = source.rule(obj), itertools.count(), obj["metadata"]
    for gang in range(outline.gangs):
        for pods in outline.pod_sets:
            role, template = pods.role(), kinds.template_of(source, obj, pods)
            for number in range(pods.count):
                made = pod_of(source, meta["namespace"], meta["name"], str(gang), role, template, number)
                marks = {LATE: "true"} if role.is_late(number) else {}
                yield _pod({**obj, "spec": {"template": made}}, next(numbers), {}, marks)


def _wrapper(path: str, kind: str) -> Callable[[Obj, Classes], Iterator[Obj]]:
    """Return a function that predicts the objects of a workload that wraps another, as a CronJob wraps a Job.

    The inner workload has the kind `kind`, and its spec is at the dotted `path` in the outer one.
    """

    def created(obj: Obj, classes: Classes) -> Iterator[Obj]:
        meta = obj["metadata"]
        if not (spec := mapping(obj, path)):
            raise ManifestError(f"{path} is missing")
        if at(obj, "spec.submissionMode") == "SidecarMode":  # of a RayJob
            head = owners.with_sidecar(mapping(spec, "headGroupSpec.template"), "ray-job-submitter", _RAY_SUBMITTER)
            spec = spec | {"headGroupSpec": {"template": head}}
        reference = {"apiVersion": obj["apiVersion"], "kind": obj["kind"], "name": meta["name"], "uid": meta["uid"]}
        own = {**meta, "uid": f"{meta['uid']}-of", "ownerReferences": [{**reference, "controller": True}]}
        inner = {"apiVersion": obj["apiVersion"], "kind": kind, "metadata": own, "spec": spec}
        return made_of(inner, classes)

    return created


def is_predictable(kind: tuple[str, str]) -> bool:
    """Return whether the pods of a workload kind can be predicted from the workload object alone."""
    rule = kinds.BY_KIND[kind].rule if kind in kinds.BY_KIND else None
    return kind in CONTROLLERS or (isinstance(rule, KindDescription) and all(role.template for role in rule.roles))


def caveat(obj: Obj) -> str:
    """Return a warning for a workload whose minimum depends on a setting of its operator, which a manifest does not
    show.

    That applies to Ray clusters without autoscaling. Return "" for other workloads.
    """
    if not obj["apiVersion"].startswith(f"{kinds.RAY}/"):
        return ""
    spec = mapping(obj, "spec.rayClusterSpec") or mapping(obj, "spec.rayClusterConfig") or obj["spec"]
    if spec.get("enableInTreeAutoscaling"):
        return ""
    return "if KubeRay runs with --batch-scheduler=volcano, it starts only with all its pods"


def made_of(obj: Obj, classes: Classes) -> Iterator[Obj]:
    """Yield the objects that exist once a workload's controller has processed the workload.

    The workload itself comes first, if gangs are derived from its kind. Raises `ManifestError`.
    """
    if (kind := (obj["apiVersion"], obj["kind"])) in kinds.BY_KIND:
        yield obj
    try:
        yield from CONTROLLERS.get(kind, _operated)(obj, classes)
    except FieldError as error:
        raise ManifestError(str(error)) from None


def _notebook(obj: Obj, _: Classes) -> Iterator[Obj]:
    yield _pod(obj, 0, {keys.NOTEBOOK_NAME: obj["metadata"]["name"]})


def _versions_of(kind: str) -> list[tuple[str, str]]:
    return [known for known in kinds.BY_KIND if known[1] == kind]


_OPERATED = (
    "JobSet",
    "PyTorchJob",
    "TFJob",
    "XGBoostJob",
    "JAXJob",
    "PaddleJob",
    "MPIJob",
    "RayCluster",
    "LeaderWorkerSet",
)

CONTROLLERS: Mapping[tuple[str, str], Callable[[Obj, Classes], Iterator[Obj]]] = {
    ("batch/v1", "Job"): _job,
    ("batch.volcano.sh/v1alpha1", "Job"): _vcjob,
    **{kind: _operated for kind, source in kinds.BY_KIND.items() if source.kind in _OPERATED or source is kinds.SPARK},
    ("batch/v1", "CronJob"): _wrapper("spec.jobTemplate.spec", "Job"),
    **dict.fromkeys(_versions_of("RayJob"), _wrapper("spec.rayClusterSpec", "RayCluster")),
    **dict.fromkeys(_versions_of("RayService"), _wrapper("spec.rayClusterConfig", "RayCluster")),
    **dict.fromkeys(_versions_of("Notebook"), _notebook),
    ("apps/v1", "Deployment"): _replicas,
    ("apps/v1", "ReplicaSet"): _replicas,
    ("apps/v1", "StatefulSet"): _stateful_set,
    ("v1", "ReplicationController"): _replicas,
}
"""For each (API version, kind) of a workload, the function that yields the objects that its controller creates."""
