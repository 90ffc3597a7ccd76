"""The pod that Spark makes of the driver or executor of a SparkApplication."""

from __future__ import annotations

import re
from typing import Any

from vcsched.kube.workloads.outline import FieldError, Obj, PodSet, at, mapping, text


def spark_template(obj: Obj, pods: PodSet) -> Obj:
    """Return the pod template of a role. Its memory is the heap and an overhead. Raises `FieldError`."""
    conf, role = mapping(obj, "spec.sparkConf"), pods.name
    names = {field: f"spark.{role}.{field}" for field in ("cores", "memory", "memoryOverhead")}
    names["coreRequest"] = f"spark.kubernetes.{role}.request.cores"
    part = {field: conf[name] for field, name in names.items() if name in conf} | pods.template
    factor = at(obj, "spec.memoryOverheadFactor") or (0.4 if at(obj, "spec.type") in ("Python", "R") else 0.1)
    heap = _mebibytes(part.get("memory", "1g"))
    overhead = _mebibytes(part["memoryOverhead"]) if "memoryOverhead" in part else max(384, int(heap * float(factor)))
    requests = {"cpu": part.get("coreRequest") or part.get("cores", 1), "memory": f"{heap + overhead}Mi"}
    if gpu := mapping(part, "gpu"):
        requests[text(gpu, "name")] = gpu.get("quantity", 1)
    placement = ("schedulerName", "nodeSelector", "affinity", "tolerations", "priorityClassName")
    spec = {"nodeSelector": mapping(obj, "spec.nodeSelector")} | mapping(part, "template.spec")
    spec |= {name: part[name] for name in placement if name in part}
    spec["containers"] = [{"name": pods.name, "resources": {"requests": requests}}]
    return {"metadata": {name: mapping(part, name) for name in ("labels", "annotations")}, "spec": spec}


def _mebibytes(size: Any) -> int:
    if (found := re.fullmatch(r"(\d+)([kmgt]?)b?", str(size).lower())) is None:
        raise FieldError(f"memory is {size!r}; write it as Spark does, such as 512m or 4g")
    return int(int(found[1]) * 1024.0 ** ("kmgt".index(found[2] or "m") - 1))
