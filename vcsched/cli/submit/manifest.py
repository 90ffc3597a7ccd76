"""Builds the objects of a job: a plain Indexed Job, and the headless Service that gives its pods DNS names."""

import math

from vcsched.cli.submit import files, launcher
from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj
from vcsched.model.work_kinds import INTERACTIVE

CONTAINER = "main"
PORT = "29500"
RETRIES = 3
_FAILURE_RULES = (  # the first match decides; the controller `retry` writes our conditions
    ("FailIndex", keys.TIME_LIMIT_REACHED, ["True"]),
    ("Count", keys.OWN_FAILURE, ["True"]),
    ("Ignore", keys.OWN_FAILURE, ["False", "Unknown"]),
    ("Ignore", keys.DISRUPTION_TARGET, ["True"]),
)


def objects(wanted: Obj) -> list[Obj]:
    """Return the Job for the options of `submit`, and its Service if it needs one."""
    return [_job(wanted), *([service(wanted)] if wanted["pods"] > 1 else [])]


def interactive_job(wanted: Obj) -> Obj:
    """Return the Job for `vcsched shell`.

    The Job does not restart after an eviction. It has a TTL, so that it is removed even if the `vcsched` command is
    killed before it can delete the Job.
    """
    job = _job(wanted)
    del job["spec"]["podFailurePolicy"], job["spec"]["backoffLimitPerIndex"], job["spec"]["maxFailedIndexes"]
    del job["spec"]["template"]["metadata"]["annotations"][keys.JUDGE_FAILURES]
    job["spec"]["template"]["metadata"]["annotations"][keys.WORK_KIND] = INTERACTIVE
    job["spec"]["ttlSecondsAfterFinished"] = 60
    job["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = 1  # as process 1, `sleep` ignores SIGTERM
    return job


def run_as(pod: Obj, user: int, group: int) -> None:
    """Make a pod's container run as a non-root user, with a security context that Pod Security `restricted` admits.

    The container also gets a home directory and a user name, unless it already sets them. Without those, programs write
    their caches to `/`, and Python's `getpass.getuser` fails.
    """
    container = pod["containers"][0]
    stated = {each["name"] for each in container["env"]}
    if "HOME" not in stated:
        container["env"].append({"name": "HOME", "value": launcher.HOME})
        container.setdefault("volumeMounts", []).append({"name": "home", "mountPath": launcher.HOME})
        pod.setdefault("volumes", []).append({"name": "home", "emptyDir": {}})
    if not stated & {"USER", "LOGNAME"}:  # `env` would hide a Secret's key USER
        container["env"].append({"name": "LOGNAME" if "envFrom" in container else "USER", "value": launcher.USER})
    container["securityContext"] = {
        "runAsNonRoot": True,
        "runAsUser": user,
        "runAsGroup": group,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }


def _job(wanted: Obj) -> Obj:
    """Build the Indexed Job for `wanted`, the options of `submit`.

    The gang is declared in annotations of the pod template. The pods thus form a gang even if the scheduler's
    --gangs-from derives no gangs from Jobs.
    """
    name, pods, time_s = wanted["name"], wanted["pods"], wanted["time_s"]
    annotations = {
        keys.GROUP_MIN_MEMBER: str(pods),
        keys.QUEUE_NAME: wanted["queue"],
        keys.TOPOLOGY_REQUIRED: wanted["rack"],
        keys.RUNNING_ESTIMATE: f"{time_s}s" if time_s else "",
        keys.SAFE_TO_FORCE_DELETE: "false" if wanted["no_force_delete"] else "true",
        keys.JUDGE_FAILURES: "true",
        keys.AFTER: wanted.get("after"),
    }
    resources = {
        "requests": _set({keys.CPU: wanted["cpu"], keys.MEMORY: wanted["memory"]}),
        "limits": _set(
            {keys.CPU: wanted["cpu_limit"], keys.MEMORY: wanted["memory_limit"], wanted["gpu_resource"]: wanted["gpus"]}
        ),
    }
    volumes, mounts = _volumes(wanted)
    container = {
        "name": CONTAINER,
        "image": wanted["image"],
        "command": [word.replace("$", "$$") for word in launcher.command(wanted)],  # Kubernetes expands $(NAME) and $$
        "env": _environment(wanted),
        "resources": _set(resources),
        "envFrom": [{"secretRef": {"name": each.name}} for each in wanted["secrets"] if not each.path],
        "workingDir": wanted["workdir"],
        "volumeMounts": mounts,
    }
    pod = {
        "schedulerName": wanted["scheduler_name"],
        "restartPolicy": "Never",
        "subdomain": name if pods > 1 else "",
        "dnsConfig": _short_names(wanted),
        "terminationGracePeriodSeconds": math.ceil(wanted.get("grace_period_s") or 0),
        "priorityClassName": wanted["priority_class"],
        "activeDeadlineSeconds": time_s,  # that of the Job would count the time in the queue
        "tolerations": _tolerations(wanted),
        "containers": [_set(container)],
        "nodeSelector": wanted["selector"],
        "volumes": volumes,
    }
    if wanted["run_as"]:
        run_as(pod, *wanted["run_as"])
    if wanted["fs_group"] is not None:  # never by default, as it changes the files of a volume that others may share
        pod["securityContext"] = {"fsGroup": wanted["fs_group"], "fsGroupChangePolicy": "OnRootMismatch"}
    retries = wanted["retries"] if wanted["retries"] is not None else 0 if time_s else RETRIES
    rules = [
        {"action": action, "onPodConditions": [{"type": condition, "status": status} for status in statuses]}
        for action, condition, statuses in _FAILURE_RULES
    ]
    completions, parallelism = (len(array.numbers), array.at_once) if (array := wanted["array"]) else (pods, pods)
    limits = {"backoffLimitPerIndex": retries}
    if not array:  # the other ranks would hold their resources and wait for the failed one
        limits |= {"backoffLimit": retries * pods, "maxFailedIndexes": 0}
    spec = {
        "completionMode": "Indexed",
        "completions": completions,
        "parallelism": parallelism,
        **limits,
        "podFailurePolicy": {"rules": rules},
        "template": {
            "metadata": _set({"labels": dict(wanted["labels"]), "annotations": _set(annotations)}),
            "spec": _set(pod),
        },
    }
    meta = _set({"name": name, "namespace": wanted["namespace"], "labels": wanted["labels"]})
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": spec}


def _short_names(wanted: Obj) -> Obj:
    """Return the `dnsConfig` that lets a Slurm script's pods reach each other by short host name, as under Slurm.

    Return an empty dict for other jobs.
    """
    has_peers = wanted.get("layout") and wanted["pods"] > 1
    return {"searches": [f"{wanted['name']}.{wanted['namespace']}.svc.cluster.local"]} if has_peers else {}


def _tolerations(wanted: Obj) -> list[Obj]:
    """Return the pod's tolerations: one for the taint of GPU nodes, and one of 60 seconds for an unreachable node.

    A pod is not force-deleted and replaced while it tolerates its node's outage. The second toleration cuts that wait
    from Kubernetes' default of five minutes.
    """
    gpus = {"key": wanted["gpu_resource"], "operator": "Exists", "effect": "NoSchedule"}
    outage = {"key": keys.TAINT_UNREACHABLE, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 60}
    return [gpus] * bool(wanted["gpus"]) + [outage] * (not wanted["no_force_delete"])


def _volumes(wanted: Obj) -> tuple[list[Obj], list[Obj]]:
    """Return the pod's volumes and their mounts.

    A claim that is mounted several times is still one volume, as the kubelet requires.
    """
    shm = _set({"medium": "Memory", "sizeLimit": wanted["shm_size"]})
    volumes: dict[str, Obj] = {"": {"name": "shm", "emptyDir": shm}}
    mounts = [{"name": "shm", "mountPath": "/dev/shm"}]  # the default of 64 MiB is too small for NCCL
    for option, kind, field in ("volumes", "persistentVolumeClaim", "claimName"), ("secrets", "secret", "secretName"):
        for name, path, is_read_only in wanted[option]:
            if path:
                volume = volumes.setdefault(f"{kind}/{name}", {"name": f"volume-{len(volumes)}", kind: {field: name}})
                mounts.append(_set({"name": volume["name"], "mountPath": path, "readOnly": is_read_only}))
    if wanted["script"] or wanted["files"] or wanted["log_file"] or wanted.get("signal"):
        volumes["files"] = {"name": "files", "emptyDir": {}}
        mounts.append({"name": "files", "mountPath": files.FOLDER})
    return list(volumes.values()), mounts


def _environment(wanted: Obj) -> list[Obj]:
    """Return the container's environment variables: rendezvous settings, the launcher's variables and the user's.

    torchrun reads the default of each option --x from PET_X. MASTER_ADDR, MASTER_PORT and NODE_RANK are for programs
    that do not use torchrun.
    """
    name = wanted["name"]
    first = f"{name}-0.{name}" if wanted["pods"] > 1 else "localhost"
    values = {"PET_NNODES": str(wanted["pods"]), "PET_NPROC_PER_NODE": str(wanted["gpus"] or 1)}
    values |= {"PET_MASTER_ADDR": first, "PET_MASTER_PORT": PORT, "MASTER_ADDR": first, "MASTER_PORT": PORT}
    values |= launcher.variables(wanted)
    index = f"metadata.annotations['{keys.COMPLETION_INDEX}']"
    ranks = [each for each in ("PET_NODE_RANK", "NODE_RANK") if each not in wanted["env"]]
    if wanted["array"]:  # each task is the only node of its own run
        values, ranks = values | dict.fromkeys(ranks, "0"), sorted({launcher.TASK_ID} - wanted["env"].keys())
    fields = dict.fromkeys(ranks, index) | launcher.own_fields(wanted)
    return [
        *({"name": each, "valueFrom": {"fieldRef": {"fieldPath": path}}} for each, path in fields.items()),
        *({"name": each, "value": value.replace("$", "$$")} for each, value in (values | wanted["env"]).items()),
    ]


def service(wanted: Obj) -> Obj:
    """Return the headless Service for the job that `wanted["name"]` and `wanted["namespace"]` identify."""
    spec = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": {keys.BATCH_JOB_NAME: wanted["name"]}}
    meta = {"name": wanted["name"], "namespace": wanted["namespace"]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec}


def _set(fields: Obj) -> Obj:
    return {name: value for name, value in fields.items() if value}
