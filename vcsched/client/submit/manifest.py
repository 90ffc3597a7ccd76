"""Builds the objects of a job: a plain Indexed Job, and the headless Service that gives its pods DNS names."""

import re
from dataclasses import replace

from vcsched import formats
from vcsched.client.logs import kept_output
from vcsched.client.submit import runner
from vcsched.client.submit.site import UNKNOWN_IMAGE
from vcsched.client.submit.spec import RETRIES, JobSpec
from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj
from vcsched.model.work_kinds import INTERACTIVE
from vcsched.runner.plan import HOME, USER, Plan

CONTAINER = "main"
PORT = "29500"
_FAILURE_RULES = (  # the first match decides; the controller `retry` writes our conditions
    ("Count", keys.OWN_FAILURE, ["True"]),
    ("Ignore", keys.OWN_FAILURE, ["False", "Unknown"]),
    ("Ignore", keys.DISRUPTION_TARGET, ["True"]),
)


def objects(spec: JobSpec, plan: Plan | None, archive: bytes) -> list[Obj]:
    """Return the Job for a complete description, and its Service if it needs one. `archive` has the sent files."""
    return [_job(spec, plan, archive), *([service(spec.name, spec.namespace)] if spec.pods > 1 else [])]


def interactive_job(spec: JobSpec) -> Obj:
    """Return the Job for `vcsched shell`, whose pod only sleeps."""
    job = _single_run(replace(spec, command=("sleep", str(spec.time_s))))
    job["spec"]["template"]["metadata"]["annotations"][keys.WORK_KIND] = INTERACTIVE
    return job


def brief_job(spec: JobSpec, most_s: int) -> Obj:
    """Return a Job that ends after `most_s` seconds, even if it never starts."""
    job = _single_run(spec)
    job["spec"]["activeDeadlineSeconds"] = most_s
    return job


def _single_run(spec: JobSpec) -> Obj:
    """Return a Job that does not restart, and that is removed even if the command that has created it is killed."""
    job = _job(replace(spec, retries=0, grace_period_s=1), None, b"")
    del job["spec"]["podFailurePolicy"], job["spec"]["backoffLimitPerIndex"], job["spec"]["maxFailedIndexes"]
    del job["spec"]["template"]["metadata"]["annotations"][keys.JUDGE_FAILURES]
    job["spec"]["ttlSecondsAfterFinished"] = 60
    return job


def run_as(pod: Obj, user: int, group: int) -> None:
    """Make a pod's container run as a non-root user, with a security context that Pod Security `restricted` admits.

    The container also gets a home directory and a user name, unless it already sets them. Without those, programs write
    their caches to `/`, and Python's `getpass.getuser` fails.
    """
    container = pod["containers"][0]
    stated = {each["name"] for each in container["env"]}
    if "HOME" not in stated:
        container["env"].append({"name": "HOME", "value": HOME})
        container.setdefault("volumeMounts", []).append({"name": "home", "mountPath": HOME})
        pod.setdefault("volumes", []).append({"name": "home", "emptyDir": {}})
    if not stated & {"USER", "LOGNAME"}:  # `env` would hide a Secret's key USER
        container["env"].append({"name": "LOGNAME" if "envFrom" in container else "USER", "value": USER})
    container["securityContext"] = {
        "runAsNonRoot": True,
        "runAsUser": user,
        "runAsGroup": group,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    runner.align(pod)


def _job(spec: JobSpec, plan: Plan | None, archive: bytes) -> Obj:
    """Build the Indexed Job.

    The gang is declared in annotations of the pod template. The pods thus form a gang even if the scheduler's
    --gangs-from derives no gangs from Jobs.
    """
    is_replaceable = spec.force_delete or bool(plan and plan.has_fence)
    annotations = {
        keys.GROUP_MIN_MEMBER: str(spec.pods),
        keys.QUEUE_NAME: spec.queue,
        keys.TOPOLOGY_REQUIRED: spec.rack,
        keys.RUNNING_ESTIMATE: f"{spec.time_s}s" if spec.time_s else "",
        keys.SAFE_TO_FORCE_DELETE: str(is_replaceable).lower(),
        keys.JUDGE_FAILURES: "true",
        keys.AFTER: ",".join(dict.fromkeys(spec.after)),
        keys.MAX_RUNS: str(runs) if (runs := runner.max_runs(spec)) > 1 else "",
        keys.REQUEUE_AT_LIMIT: "true" * spec.requeue,
        keys.KEPT_OUTPUT: _place_of_output(spec, plan) if plan and plan.keeps_output else "",
    }
    # The scheduler marks a pod at its queue's limit before anybody knows whether a further run follows.
    final = ("FailIndex", keys.LAST_RUN if runs > 1 else keys.TIME_LIMIT_REACHED, ["True"])
    retries = spec.retries if spec.retries is not None else 0 if spec.time_s else RETRIES
    rules = [
        {"action": action, "onPodConditions": [{"type": condition, "status": status} for status in statuses]}
        for action, condition, statuses in (final, *_FAILURE_RULES)
    ]
    completions, parallelism = (len(spec.array.numbers), spec.array.at_once) if spec.array else (spec.pods, spec.pods)
    limits = {"backoffLimitPerIndex": retries}
    if not spec.array:  # the other ranks would hold their resources and wait for the failed one
        limits |= {"backoffLimit": retries * spec.pods, "maxFailedIndexes": 0}
    template = {
        "metadata": _set({"labels": dict(spec.labels), "annotations": _set(annotations)}),
        "spec": _pod(spec, plan, archive, is_replaceable=is_replaceable),
    }
    counts = {"completionMode": "Indexed", "completions": completions, "parallelism": parallelism, **limits}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": _set({"name": spec.name, "namespace": spec.namespace, "labels": dict(spec.labels)}),
        "spec": counts | {"podFailurePolicy": {"rules": rules}, "template": template},
    }


def _place_of_output(spec: JobSpec, plan: Plan) -> str:
    claims = {each.path: each.name for each in spec.volumes}
    writable = {path: claims[path] for path in plan.volumes}
    return kept_output.Place(formats.KEPT_OUTPUT, writable, plan.folders, plan.log_file, spec.run_as).as_text()


def _pod(spec: JobSpec, plan: Plan | None, archive: bytes, *, is_replaceable: bool) -> Obj:
    limits = {keys.CPU: spec.cpu_limit, keys.MEMORY: spec.memory_limit, spec.gpu_resource: spec.gpus}
    volumes, mounts = _volumes(spec)
    container = {
        "name": CONTAINER,
        "image": spec.image,
        "command": list(map(_escaped, [*[f"{runner.PROGRAMS}/run"] * bool(plan), *spec.command])),
        "env": _environment(spec, plan, archive),
        "resources": _set({"requests": _set({keys.CPU: spec.cpu, keys.MEMORY: spec.memory}), "limits": _set(limits)}),
        "envFrom": [{"secretRef": {"name": each.name}} for each in spec.secrets if not each.path],
        "workingDir": spec.workdir,
        "volumeMounts": mounts,
        "terminationMessagePolicy": "FallbackToLogsOnError",  # the history keeps these last lines
    }
    has_peers = spec.slurm and spec.pods > 1  # they reach each other by short names, as under Slurm
    pod = _set(
        {
            "schedulerName": spec.scheduler_name,
            "restartPolicy": "Never",
            "subdomain": spec.name if spec.pods > 1 else "",
            "dnsConfig": has_peers and {"searches": [f"{spec.name}.{spec.namespace}.svc.cluster.local"]},
            "shareProcessNamespace": bool(spec.command) and not plan,  # as process 1 it would ignore SIGTERM
            "terminationGracePeriodSeconds": spec.grace_period_s,
            "priorityClassName": spec.priority_class,
            "activeDeadlineSeconds": spec.time_s,  # that of the Job would count the time in the queue
            "tolerations": _tolerations(spec, is_replaceable=is_replaceable),
            "imagePullSecrets": [{"name": each} for each in spec.pull_secrets],
            "containers": [_set(container)],
            "nodeSelector": dict(spec.selector),
            "affinity": _avoiding(spec.excluded_nodes),
            "volumes": volumes,
        }
    )
    if plan:
        runner.add_to(pod, plan, spec.runner_image or UNKNOWN_IMAGE)
    if spec.run_as:
        run_as(pod, *spec.run_as)
    if spec.fs_group is not None:  # never by default, as it changes the files of a volume that others may share
        pod["securityContext"] = {"fsGroup": spec.fs_group, "fsGroupChangePolicy": "OnRootMismatch"}
    return pod


def _escaped(text: str) -> str:
    """Keep Kubernetes from expanding $(NAME) and $$. Any other $ stays as it is, so that scripts remain readable."""
    return re.sub(r"\$(?=[$(])", "$$", text)


def _avoiding(nodes: tuple[str, ...]) -> Obj:
    rule = {"key": keys.HOSTNAME, "operator": "NotIn", "values": list(nodes)}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}}
    return {"nodeAffinity": required} if nodes else {}


def _tolerations(spec: JobSpec, *, is_replaceable: bool) -> list[Obj]:
    """Return the pod's tolerations: one for the taint of GPU nodes, and one of 60 seconds for an unreachable node.

    A pod is not force-deleted and replaced while it tolerates its node's outage. The second toleration cuts that wait
    from Kubernetes' default of five minutes.
    """
    gpus = {"key": spec.gpu_resource, "operator": "Exists", "effect": "NoSchedule"}
    outage = {"key": keys.TAINT_UNREACHABLE, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 60}
    return [gpus] * bool(spec.gpus) + [outage] * is_replaceable


def _volumes(spec: JobSpec) -> tuple[list[Obj], list[Obj]]:
    """Return the pod's volumes and their mounts.

    A claim that is mounted several times is still one volume, as the kubelet requires.
    """
    shm = _set({"medium": "Memory", "sizeLimit": spec.shm_size})
    volumes: dict[str, Obj] = {"": {"name": "shm", "emptyDir": shm}}
    mounts = [{"name": "shm", "mountPath": "/dev/shm"}]  # the default of 64 MiB is too small for NCCL
    kinds = (spec.volumes, "persistentVolumeClaim", "claimName"), (spec.secrets, "secret", "secretName")
    for mounted, kind, field in kinds:
        for name, path, is_read_only in mounted:
            if path:
                volume = volumes.setdefault(f"{kind}/{name}", {"name": f"volume-{len(volumes)}", kind: {field: name}})
                mounts.append(_set({"name": volume["name"], "mountPath": path, "readOnly": is_read_only}))
    return list(volumes.values()), mounts


def _environment(spec: JobSpec, plan: Plan | None, archive: bytes) -> list[Obj]:
    """Return the container's variables: those for a rendezvous, the runner's and the user's.

    torchrun reads the default of each option --x from PET_X. MASTER_ADDR, MASTER_PORT and NODE_RANK are for programs
    that do not use torchrun. In a job for Slurm, `srun` sets those of torchrun for each step. Slurm sets no
    MASTER_ADDR, and submitit refuses to start with one, so only a script that relies on it gets it.
    """
    first = f"{spec.name}-0.{spec.name}" if spec.pods > 1 else "localhost"
    values, indexed = {"MASTER_ADDR": first, "MASTER_PORT": PORT}, ["PET_NODE_RANK", "NODE_RANK"]
    if spec.in_first_pod:
        relied_on = spec.script.code.inherited - spec.script.code.assigned if spec.script else set()
        values, indexed = {name: values[name] for name in values if name in relied_on} | {"NODE_RANK": "0"}, []
    else:
        values |= {"PET_NNODES": str(spec.pods), "PET_NPROC_PER_NODE": str(spec.gpus or 1)}
        values |= {"PET_MASTER_ADDR": first, "PET_MASTER_PORT": PORT}
    if spec.array:  # each task is the only node of its own run
        values, indexed = values | dict.fromkeys(indexed, "0"), ["SLURM_ARRAY_TASK_ID"]
    fields = {each: f"metadata.annotations['{keys.COMPLETION_INDEX}']" for each in indexed if each not in spec.env}
    if plan:
        fields, values = fields | runner.fields(plan), values | runner.variables(spec, plan, archive)
    return [
        *({"name": each, "valueFrom": {"fieldRef": {"fieldPath": path}}} for each, path in fields.items()),
        *({"name": each, "value": _escaped(value)} for each, value in {**values, **spec.env}.items()),
    ]


def service(name: str, namespace: str) -> Obj:
    """Return the headless Service of a job."""
    spec = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": {keys.BATCH_JOB_NAME: name}}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": namespace}, "spec": spec}


def _set(fields: Obj) -> Obj:
    return {name: value for name, value in fields.items() if value}
