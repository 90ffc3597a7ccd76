"""Predicts the driver and executor pods that Spark and its operator create for a SparkApplication.

The operator turns some fields into Spark properties. Spark applies the properties to the pod template, and the
operator's webhook then applies the other fields. Properties from `spark-defaults.conf` or from code are not seen.
"""

import re

from vcsched.kube.workloads.outline import FieldError, Obj, PodSet, at, items, mapping, text

_DRIVER, _EXECUTOR = "driver", "executor"
_PROPERTIES = {
    "cores": "{}.cores",
    "memory": "{}.memory",
    "memoryOverhead": "{}.memoryOverhead",
    "coreRequest": "kubernetes.{}.request.cores",
    "coreLimit": "kubernetes.{}.limit.cores",
}
"""The Spark property that each field of `spec.driver` or `spec.executor` overrides. `{}` is "driver" or "executor"."""
_CLAIM_NAME = ".options.claimName"
_UNITS = "bkmgtp"


def properties(obj: Obj) -> Obj:
    """Return the `sparkConf` of a SparkApplication, with the prefix `spark.` removed from the keys."""
    return _under(mapping(obj, "spec.sparkConf"), "spark.")


def is_on(conf: Obj, name: str) -> bool:
    """Return whether a boolean property is true."""
    return str(conf.get(name)).strip().lower() == "true"


def spark_template(obj: Obj, pods: PodSet) -> Obj:
    """Return the pod template of the driver or the executors (`pods`) of the SparkApplication `obj`. Raises
    `ValueError`.
    """
    role, part, app = pods.name, pods.template, mapping(obj, "spec")
    conf = properties(obj) | {name.format(role): part[field] for field, name in _PROPERTIES.items() if part.get(field)}
    own, given = _under(conf, f"kubernetes.{role}."), mapping(part, "template.spec")
    spec = given | {name: part[name] for name in ("affinity", "priorityClassName", "hostNetwork") if part.get(name)}
    spec |= {name: items(given, name) + items(part, name) for name in ("tolerations", "initContainers")}
    spec["containers"] = _containers(app, conf, role, part)
    spec["volumes"] = items(given, "volumes") + _volumes(app, own, part)
    spec["nodeSelector"] = (
        mapping(given, "nodeSelector")
        | _under(conf, "kubernetes.node.selector.")
        | mapping(app, "nodeSelector")
        | _under(own, "node.selector.")
        | mapping(part, "nodeSelector")
    )
    of_fields = app.get("batchScheduler") or part.get("schedulerName")
    if scheduler := of_fields or own.get("scheduler.name") or conf.get("kubernetes.scheduler.name"):
        spec["schedulerName"] = scheduler
    labels = mapping(part, "template.metadata.labels") | _under(own, "label.") | mapping(obj, "metadata.labels")
    annotations = mapping(part, "template.metadata.annotations") | _under(own, "annotation.")
    meta = {"labels": labels | mapping(part, "labels"), "annotations": annotations | mapping(part, "annotations")}
    return {"metadata": meta, "spec": spec}


def _under(conf: Obj, prefix: str) -> Obj:
    return {name.removeprefix(prefix): value for name, value in conf.items() if name.startswith(prefix)}


def _containers(app: Obj, conf: Obj, role: str, part: Obj) -> list[Obj]:
    """Return the containers of a driver or executor pod: Spark's own container, and then the sidecars.

    Spark builds its container from the template's container named `spark-kubernetes-<role>`, or else from the
    template's first container.
    """
    name = f"spark-kubernetes-{role}"
    main, *others = sorted(items(part, "template.spec.containers"), key=lambda each: each.get("name") != name) or [{}]
    limits = {"memory": f"{_memory_mib(app, conf, role)}Mi"} | _devices(_under(conf, f"{role}.resource."))
    if text(part, "gpu.name") and at(part, "gpu.quantity"):
        limits[part["gpu"]["name"]] = part["gpu"]["quantity"]
    requests = limits | {"cpu": conf.get(f"kubernetes.{role}.request.cores") or conf.get(f"{role}.cores", 1)}
    if most := conf.get(f"kubernetes.{role}.limit.cores"):
        limits["cpu"] = most
    resources = mapping(main, "resources") | {
        "requests": mapping(main, "resources.requests") | requests,
        "limits": mapping(main, "resources.limits") | limits,
    }
    ports = _ports(conf, role, main) + items(part, "ports")
    return [{"name": name, **main, "resources": resources, "ports": ports}, *others, *items(part, "sidecars")]


def _memory_mib(app: Obj, conf: Obj, role: str) -> int:
    """Return the memory request of a Spark driver or executor, in MiB.

    It is the heap plus the overhead. An executor also gets its off-heap and Python memory.
    """
    file, language = text(app, "mainApplicationFile"), text(app, "type")
    is_python = file.endswith(".py") if file else language == "Python"
    is_r = file.endswith((".R", ".r")) if file else language == "R"
    total = _mebibytes(conf, f"{role}.memory", "1g")
    if f"{role}.memoryOverhead" in conf:
        total += _mebibytes(conf, f"{role}.memoryOverhead")
    else:
        factor = app.get("memoryOverheadFactor") or (0.4 if is_python or is_r else 0.1)
        factor = conf.get(f"{role}.memoryOverheadFactor") or conf.get("kubernetes.memoryOverheadFactor") or factor
        is_fixed = text(app, "sparkVersion").startswith(("2.", "3."))
        least = 384 if is_fixed else _mebibytes(conf, f"{role}.minMemoryOverhead", "384m")
        total += max(least, int(total * float(factor)))
    if role == _EXECUTOR and is_on(conf, "memory.offHeap.enabled"):
        total += _mebibytes(conf, "memory.offHeap.size", unit="b")
    if role == _EXECUTOR and is_python:
        total += _mebibytes(conf, "executor.pyspark.memory")
    return total


def _mebibytes(conf: Obj, name: str, default: str = "0", unit: str = "m") -> int:
    """Return a size property in MiB. `unit` is the unit of a bare number. Raises `FieldError`."""
    size = conf.get(name, default)
    if (found := re.fullmatch(r"(\d+)(b|[kmgtp]i?b?)?", str(size).strip().lower())) is None:
        raise FieldError(f"spark.{name} is {size!r:.60}; write it as Spark does, such as 512m or 4g")
    return int(int(found[1]) * 1024.0 ** (_UNITS.index((found[2] or unit)[0]) - 2))


def _devices(resources: Obj) -> Obj:
    """Return the extended resources that Spark's resource properties ask for.

    For example, `gpu.vendor=nvidia.com` and `gpu.amount=2` give `{"nvidia.com/gpu": "2"}`.
    """
    vendors = {key.removesuffix(".vendor"): vendor for key, vendor in resources.items() if key.endswith(".vendor")}
    return {f"{vendor}/{name}": count for name, vendor in vendors.items() if (count := resources.get(f"{name}.amount"))}


def _ports(conf: Obj, role: str, container: Obj) -> list[Obj]:
    """Return the ports of the main container of a Spark driver or executor. With `hostNetwork` they become host ports.

    The driver also keeps the ports of `container`, which comes from its pod template. An executor does not.
    """
    numbers = [conf.get("blockManager.port", 7079)]
    if role == _DRIVER:
        numbers = [
            conf.get("driver.blockManager.port", *numbers),
            conf.get("driver.port", 7078),
            conf.get("ui.port", 4040),
        ]
    stated = items(container, "ports") if role == _DRIVER else []
    return stated + [{"containerPort": port} for port in map(int, numbers) if port]


def _volumes(app: Obj, own: Obj, part: Obj) -> list[Obj]:
    """Return the volumes that a Spark driver or executor mounts, except for claims that are created for each pod.

    `part` is `spec.driver` or `spec.executor`, and `own` has the Spark properties under `spark.kubernetes.<role>.`.
    """
    mounted = [each.get("name") for each in items(part, "volumeMounts")]
    volumes = [each for each in items(app, "volumes") if each.get("name") in mounted] + [
        {"name": key.removesuffix(_CLAIM_NAME), "persistentVolumeClaim": {"claimName": claim}}
        for key, claim in _under(own, "volumes.persistentVolumeClaim.").items()
        if key.endswith(_CLAIM_NAME)
    ]
    per_pod = re.compile("OnDemand|SPARK_EXECUTOR_ID")
    return [each for each in volumes if not per_pod.search(text(each, "persistentVolumeClaim.claimName"))]
