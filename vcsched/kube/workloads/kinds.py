"""The table of kinds: what vcsched knows about each kind of workload, and how an object of it becomes a `Workload`.

To add a kind, add a row to `SOURCES`. The row names a function in `owners` that describes its gang, one in `status`
that reads its state, and one in `stops` that stops it. The RBAC rules are in `deploy/rbac.yaml` and, for stopping, in
`deploy/controllers/rbac.yaml`.
"""

from collections.abc import Callable
from typing import Any, Final, NamedTuple

import msgspec
from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.objects import Object, ObjectMeta, OwnerReference, Resource, Workload
from vcsched.kube.objects.workload import Role
from vcsched.kube.workloads import deferred, groups, owners, status, stops, unread
from vcsched.kube.workloads.admission import traits_of
from vcsched.kube.workloads.outline import MOST, FieldError, Obj, Outline, PodSet, at, items, mapping, text
from vcsched.kube.workloads.spark import spark_template
from vcsched.kube.workloads.summary import summary_of

GROUPS, OWNERS = "groups", "owners"
"""The values of `--gangs-from`."""

BATCH: Final = "batch"
SERVICE: Final = "service"
INTERACTIVE: Final = "interactive"
UNKNOWN: Final = ""

PARTS: Final = "parts"
"""The pods and workloads that an object controls make up one job, and end together."""
ITS_STEPS: Final = "steps"
"""The pods and workloads that an object controls make up one job, but each is scheduled and stopped alone."""
JOBS: Final = "jobs"
"""Each workload that an object controls is a job of its own."""

MINIMUM_ANNOTATIONS = (keys.GROUP_MIN_MEMBER, keys.KAI_MIN_MEMBER, keys.KUEUE_MIN_PARALLELISM)
_INHERITED = frozenset((
    *MINIMUM_ANNOTATIONS, *keys.TOPOLOGY_ANNOTATIONS, keys.QUEUE_NAME, keys.MIN_RUNTIME, keys.KEEP_BROKEN_GANG,
    keys.SAFE_TO_FORCE_DELETE, keys.AFTER, keys.USER, keys.WORK_KIND,
))  # fmt: skip


class Source(NamedTuple):
    """A row of the table of kinds: one kind of API object that owns or groups pods.

    - `name`: a unique name, which is also the prefix of the gangs' keys.
    - `versions`: the API versions, in order of preference.
    - `rule`: the function that describes an object's gang. A kind with the rule `owners.plain` forms no gang itself.
    - `label`: the pod label whose value is the object's name. It is set if a pod's owner references do not lead to the
      object.
    - `role_label`: the pod label that names a pod's role.
    - `suspend`: the path of the field that suspends the object.
    - `reader`: the function that reads an object's status. Without a reader, a job ends when its pods do.
    - `work`: the kind of work that its pods do: `BATCH`, `SERVICE`, `INTERACTIVE` or `UNKNOWN`.
    - `works_for_owner`: the object has no end of its own, so `work` holds only if it has no controller. Otherwise the
      controller's row decides.
    - `controls`: how the objects that it controls relate to it: `PARTS`, `ITS_STEPS` or `JOBS`.
    - `stop`: the function that returns the write after which the object gets no further pods. A kind without one ends
      through its parts or its failed pods.
    - `stops_itself`: its controller reads the pod condition `keys.STOPPED`, and ends the job.
    """

    name: str
    kind: str
    group: str
    versions: tuple[str, ...]
    plural: str
    rule: Callable[[Obj], Outline] = owners.plain
    label: str = ""
    role_label: str = ""
    suspend: str = ""
    family: str = OWNERS
    reader: Callable[[Obj], status.Status] | None = None
    work: str = UNKNOWN
    works_for_owner: bool = False
    controls: str = JOBS
    stop: Callable[[Obj, stops.Cause], stops.Stop | None] | None = None
    stops_itself: bool = False

    def resource(self, version: str) -> Resource:
        return Resource(self.group, version, self.plural, True, self.kind)

    def status_of(self, obj: Obj) -> status.Status:
        """Return the status of an object of this kind: whether it has ended or is suspended.

        A Job that is suspended only until its dependencies and ResourceQuotas allow it to start does not count as
        suspended.
        """
        found = (self.reader or status.by_convention)(obj)
        if found.state or (self.name == JOB.name and deferred.resumes_itself(obj)):
            return found
        return status.when_suspended(obj) if at(obj, self.suspend) else status.Status()


def _owner(kind: str, group: str, versions: str, rule: Callable[[Obj], Outline] = owners.plain, **more: Any) -> Source:
    return Source(kind.lower(), kind, group, tuple(versions.split()), f"{kind.lower()}s", rule, **more)


def _job(kind: str, group: str, versions: str, rule: Callable[[Obj], Outline] = owners.plain, **more: Any) -> Source:
    usual = {"suspend": _SUSPEND, "reader": status.by_conditions, "work": BATCH, "controls": PARTS}
    return _owner(kind, group, versions, rule, **usual | more)


def _workflow(kind: str, group: str, versions: str, **more: Any) -> Source:
    return _owner(kind, group, versions, work=BATCH, controls=ITS_STEPS, **more)


def _session(kind: str, group: str, versions: str, **more: Any) -> Source:
    return _owner(kind, group, versions, work=INTERACTIVE, **more)


def _kubeflow(kind: str, versions: str = "v1", role_label: str = keys.KUBEFLOW_REPLICA_TYPE) -> Source:
    rule, suspend = owners.kubeflow_job, "spec.runPolicy.suspend"
    return _job(kind, _KUBEFLOW, versions, rule, role_label=role_label, suspend=suspend, stop=stops.kubeflow_job)


RAY = "ray.io"
_K8S, _KUBEFLOW, _SUSPEND = "scheduling.k8s.io", "kubeflow.org", "spec.suspend"
_VERSIONS = ("v1", "v1beta1", "v1alpha3", "v1alpha2")

POD_GROUP = Source("wk", "PodGroup", _K8S, _VERSIONS, "podgroups", groups.pod_group, family=GROUPS)
COMPOSITE = Source("wkc", "CompositePodGroup", _K8S, _VERSIONS, "compositepodgroups", groups.composite, family=GROUPS)
WORKLOAD = Source("wkl", "Workload", _K8S, ("v1alpha1",), "workloads", groups.workload, family=GROUPS)
PLUGINS_GROUP = Source(
    "spl", "PodGroup", "scheduling.x-k8s.io", ("v1alpha1",), "podgroups", groups.plugins_group, family=GROUPS
)
JOB = _job("Job", "batch", "v1", owners.job, stop=stops.job)
JOB_SET = _job("JobSet", "jobset.x-k8s.io", "v1alpha2", owners.job_set, role_label=keys.JOBSET_ROLE, stop=stops.job_set)
LEADER_WORKER_SET = _owner(
    "LeaderWorkerSet", "leaderworkerset.x-k8s.io", "v1", owners.leader_worker_set, label=keys.LWS_NAME, work=SERVICE
)
SPARK = _job(
    "SparkApplication",
    "sparkoperator.k8s.io",
    "v1beta2",
    owners.spark_application,
    label=keys.SPARK_APPLICATION,
    role_label=keys.SPARK_ROLE,
    reader=status.spark_application,
    stop=stops.spark_application,
)
STEPS = (
    _workflow("Workflow", "argoproj.io", "v1alpha1", suspend=_SUSPEND, reader=status.workflow),
    _workflow("TaskRun", "tekton.dev", "v1 v1beta1", reader=status.tekton_run),
    _workflow("PipelineRun", "tekton.dev", "v1 v1beta1", reader=status.tekton_run),
)
"""The kinds of workflows, whose pods are steps. Each such pod is scheduled as a job of its own."""
WRAPPERS = ("rayjob", "rayservice", "trainjob")
"""The names of the kinds that create a RayCluster or JobSet. Users see the gang under the name of this outer object."""
CREATORS = ("cronjob", "rayservice", "pipelinerun")
"""Names of the kinds that have no pods of their own, and create any number of jobs."""

SOURCES: tuple[Source, ...] = (
    POD_GROUP,
    COMPOSITE,
    WORKLOAD,
    PLUGINS_GROUP,
    JOB,
    _owner("CronJob", "batch", "v1", suspend=_SUSPEND, work=BATCH),
    JOB_SET,
    *(_kubeflow(kind) for kind in ("PyTorchJob", "TFJob", "XGBoostJob", "JAXJob", "PaddleJob")),
    _kubeflow("MPIJob", "v2beta1 v1", keys.KUBEFLOW_JOB_ROLE),
    _job("TrainJob", "trainer.kubeflow.org", "v1alpha1"),
    _job("RayCluster", RAY, "v1 v1alpha1", owners.ray_cluster, role_label=keys.RAY_GROUP, works_for_owner=True,
         stop=stops.suspension),
    _job("RayJob", RAY, "v1 v1alpha1", reader=status.ray_job, stop=stops.ray_job),
    _owner("RayService", RAY, "v1 v1alpha1", work=SERVICE),
    # A PodGang may span LeaderWorkerSets, so its label is looked for first.
    _owner("PodGang", "scheduler.grove.io", "v1alpha1", owners.pod_gang, label=keys.GROVE_GANG,
           role_label=keys.GROVE_CLIQUE),
    LEADER_WORKER_SET,
    SPARK,
    _owner("Revision", "serving.knative.dev", "v1", owners.revision, label=keys.KNATIVE_REVISION, work=SERVICE),
    _session("Notebook", _KUBEFLOW, "v1 v1beta1", label=keys.NOTEBOOK_NAME, stop=stops.notebook),
    _session("Workspace", _KUBEFLOW, "v1beta1", label=keys.WORKSPACE_NAME, stop=stops.workspace),
    _session("DevWorkspace", "workspace.devfile.io", "v1alpha2", label=keys.DEV_WORKSPACE_NAME,
             stop=stops.dev_workspace),
    *STEPS,
)  # fmt: skip

REPLICATED = (_owner("ReplicaSet", "apps", "v1", work=SERVICE), _owner("StatefulSet", "apps", "v1", work=SERVICE))
"""ReplicaSet and StatefulSet. They are not in `SOURCES`, because the scheduler already watches them for their
selectors.
"""

VCJOB = Source(
    "vcjob", "Job", "batch.volcano.sh", ("v1alpha1",), "jobs", reader=status.vcjob, work=BATCH, controls=PARTS,
    stops_itself=True,
)  # fmt: skip
"""The row of vcjobs. A vcjob has a PodGroup, so no gang is derived from it."""

OTHERS = (
    VCJOB,
    _owner("DaemonSet", "apps", "v1", work=SERVICE),
    _owner("ReplicationController", "", "v1", work=SERVICE),
    _owner("Node", "", "v1", work=SERVICE),  # it owns the mirror pods of its static pods
    _owner("SparkConnect", SPARK.group, "v1alpha1", label=keys.SPARK_CONNECT, work=SERVICE),
)
"""The kinds that are not read as a `Workload`. They are not in `SOURCES` or the `BY_*` tables; `row_of` finds them."""

BY_NAME: dict[str, Source] = {}
BY_KIND: dict[tuple[str, str], Source] = {}
"""The known kinds by API version and kind, as an owner reference has them."""
BY_LABEL: dict[str, Source] = {}
"""The known kinds by the pod label that names the object, in order of precedence."""
ROLE_LABELS = {keys.LWS_WORKER_INDEX}
"""The pod labels that give a role."""


def add(source: Source) -> None:
    """Add a workload kind to the lookup tables `BY_NAME`, `BY_KIND`, `BY_LABEL` and `ROLE_LABELS`."""
    BY_NAME[source.name] = source
    BY_KIND.update({(f"{source.group}/{version}", source.kind): source for version in source.versions})
    if source.label:
        BY_LABEL[source.label] = source
    if source.role_label:
        ROLE_LABELS.add(source.role_label)


for _source in (*SOURCES, *REPLICATED):
    add(_source)

_OTHERS_BY_KIND = {(each.resource(each.versions[0]).api_version, each.kind): each for each in OTHERS}


def row_of(owner: OwnerReference) -> Source | None:
    """Return the row of an owner's kind, or None if the kind is unknown."""
    kind = owner.api_version, owner.kind
    return BY_KIND.get(kind) or _OTHERS_BY_KIND.get(kind)


class _Parts(msgspec.Struct):
    metadata: ObjectMeta
    spec: dict[str, Any] | None = None
    status: dict[str, Any] | None = None


class _RawParts(msgspec.Struct):
    metadata: ObjectMeta
    spec: dict[str, msgspec.Raw] | None = None
    status: dict[str, msgspec.Raw] | None = None


_LONGEST_FIELD = 2_000  # bytes
_RAW_PARTS = msgspec.json.Decoder(_RawParts)
_PARTS = msgspec.json.Decoder(_Parts)
_METADATA = msgspec.json.Decoder(Object)


def read(source: Source, api_version: str, raw: bytes | msgspec.Raw) -> Workload:
    """Decode an object into a `Workload`. Raises `msgspec.DecodeError` if its metadata cannot be read."""
    if source.rule is owners.plain:
        return _read_plain(source, api_version, raw)
    parts = _PARTS.decode(raw)
    meta = parts.metadata
    kept = {"labels": meta.labels, "annotations": meta.annotations, "uid": meta.uid, "generation": meta.generation}
    obj: Obj = {"metadata": kept, "spec": parts.spec, "status": parts.status}
    try:
        outline = source.rule(obj)
    except FieldError as error:
        outline = Outline(minimum=1, fields={"flaw": str(error)})
    if not outline.fields.get("flaw"):
        note, outline.fields["unread_topology"] = unread.unread_of(obj, outline.read)
        outline.fields["note"] = outline.fields.get("note") or note
    pod_sets = outline.pod_sets
    said = source.status_of(obj) if source.family == OWNERS else status.Status()
    minimum = sum(pods.least for pods in pod_sets) if outline.minimum is None else outline.minimum
    is_deferred = source.name == JOB.name and deferred.resumes_itself(obj)
    return Workload(
        metadata=_trimmed(source, meta, outline.annotations),
        source=source.name,
        api_version=api_version,
        minimum=min(MOST, minimum),
        size=min(MOST, sum(pods.count for pods in pod_sets)),
        gangs=outline.gangs,
        roles=_roles(source, obj, pod_sets),
        is_stopped=meta.deletion_timestamp is not None or is_deferred or (bool(said.state) and not said.is_early),
        deferred_template=_without_commands(mapping(obj, "spec.template")) if is_deferred else "",
        awaited_quota=deferred.awaited_quota(obj) if is_deferred else "",
        priority_class=outline.priority_class,
        summary=summary_of(obj, said, source.suspend, pod_sets) if source.reader else None,
        **outline.fields,
    )


def _without_commands(template: Obj) -> str:
    """Return a pod template as JSON, without the containers' `command`, `args` and `env`, which may be large."""
    containers = [
        {name: value for name, value in each.items() if name not in ("command", "args", "env")}
        for each in items(template, "spec.containers")
    ]
    return msgspec.json.encode(template | {"spec": mapping(template, "spec") | {"containers": containers}}).decode()


def _read_plain(source: Source, api_version: str, raw: bytes | msgspec.Raw) -> Workload:
    """Decode an owner that forms no gang itself, such as a CronJob or an Argo Workflow, into a `Workload`.

    Only the metadata and the status are read. The status is shown to users, and does not affect placement.
    """
    if source.reader is None:
        return from_metadata(source, api_version, _METADATA.decode(raw).metadata)
    parts = _RAW_PARTS.decode(raw)
    obj = {"spec": _short_fields(parts.spec or {}), "status": _short_fields(parts.status or {})}
    said = source.status_of(obj)
    if source in STEPS and said.state == status.SUSPENDED:  # the steps that exist go on
        said = status.Status()
    meta = {"labels": parts.metadata.labels, "annotations": parts.metadata.annotations}
    summary = summary_of(obj | {"metadata": meta}, said, source.suspend, [])
    return replace(from_metadata(source, api_version, parts.metadata), summary=summary)


def _short_fields(fields: dict[str, msgspec.Raw]) -> Obj:
    """Decode the fields of a workload's `spec` or `status`, but skip long fields other than `conditions`.

    The short fields suffice to tell the workload's state, and the whole status of an Argo Workflow may be a megabyte.
    """
    names = [name for name, raw in fields.items() if len(raw) <= _LONGEST_FIELD or name == "conditions"]
    return {name: msgspec.json.decode(fields[name]) for name in names}


def template_of(source: Source, obj: Obj, pods: PodSet) -> Obj:
    """Return the pod template of one of an object's pod sets. Raises `FieldError`."""
    return spark_template(obj, pods) if source is SPARK else pods.template


def _roles(source: Source, obj: Obj, pod_sets: list[PodSet]) -> tuple[Role, ...]:
    """Return a `Role` for each named pod set of a workload.

    A role whose pods the operator creates late keeps its pod template, so that placeholders can be made from it. The
    exception is a role whose pods belong to another scheduler: its template has no `schedulerName`, while other
    templates have one.
    """
    roles = [pods.role() for pods in pod_sets]
    if any(role.is_staged for role in roles):
        try:
            templates = [template_of(source, obj, pods) for pods in pod_sets]
            names = [text(template, "spec.schedulerName") for template in templates]
        except (TypeError, ValueError, OverflowError) as error:  # the operator may understand what we cannot
            return tuple(replace(role, flaw=str(error)) if role.is_staged else role for role in roles if role.name)
        for number, role in enumerate(roles):
            # If no template has a `schedulerName`, a webhook is assumed to set the name on all pods.
            is_kept = role.is_staged and (names[number] or not any(names))
            template = msgspec.json.encode(templates[number]).decode() if is_kept else ""
            roles[number] = replace(role, template=template, traits=traits_of(templates[number]))
    return tuple(role for role in roles if role.name)


def is_job(workload: Workload) -> bool:
    """Return whether a workload counts as a job even before it has pods, as a Job or a JobSet does.

    That is so if the workload's kind both reports a state and forms a gang. The workloads that it controls, such as the
    Jobs of a JobSet, belong to the same job.
    """
    return workload.summary is not None and BY_NAME[workload.source].rule is not owners.plain


def is_inherited(annotation: str) -> bool:
    """Return whether a gang takes an annotation from its owners."""
    return annotation in _INHERITED or annotation.startswith(keys.VOLCANO_PREFIX)


def from_metadata(source: Source, api_version: str, meta: ObjectMeta) -> Workload:
    """Return a `Workload` made from metadata alone, for an owner that forms no gang itself."""
    note, topology = unread.unread_of({"metadata": {"annotations": meta.annotations}})
    return Workload(
        metadata=_trimmed(source, meta, {}),
        source=source.name,
        api_version=api_version,
        note=note,
        unread_topology=topology,
    )


def _trimmed(source: Source, meta: ObjectMeta, translated: dict[str, str]) -> ObjectMeta:
    """Return metadata with only the annotations that a gang inherits.

    `translated` has annotations that were derived from the object's spec. The object's own annotations override them.
    """
    of_ray = meta.labels.get(keys.JOB_QUEUE_NAME) if source.group == RAY else None
    found = {keys.QUEUE_NAME: of_ray or meta.labels.get(keys.QUEUE_NAME, "")}
    found |= {name: value for name, value in translated.items() if value}
    found |= {name: value for name, value in meta.annotations.items() if is_inherited(name)}
    if source.group == RAY:  # KubeRay documents these as labels
        found = {name: meta.labels.get(name, "") for name in keys.NETWORK_TOPOLOGY_ANNOTATIONS} | found
    controllers = tuple(owner for owner in meta.owner_references if owner.controller)
    return replace(
        meta,
        annotations={name: value for name, value in found.items() if value or name == keys.AFTER},
        labels={} if any((each.api_version, each.kind) in BY_KIND for each in controllers) else meta.labels,
        owner_references=controllers,
    )
