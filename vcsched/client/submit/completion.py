"""Fills in what a job's description leaves open, and checks the fields that depend on each other."""

import re
from dataclasses import replace
from pathlib import PurePosixPath

from vcsched.client.errors import UsageError
from vcsched.client.names import checked_name, name_after
from vcsched.client.submit import defaults
from vcsched.client.submit.gpu_types import gpu_types
from vcsched.client.submit.spec import JobSpec
from vcsched.kube import keys
from vcsched.model.amounts.quantity import exact
from vcsched.runner.plan import FOLDER

_OPPOSITES = (("force-delete", "no-force-delete"), ("in-first-pod", "in-every-pod"), ("log-dir", "no-keep-output"))


def completed(spec: JobSpec) -> JobSpec:
    """Return a job with its name, its working directory and the selector for its GPU type. Raises `UsageError`."""
    if not spec.image:
        raise UsageError(f"Missing option '--image'; give it, or state it once in {defaults.FILE}")
    stem = PurePosixPath(spec.script.path).stem if spec.script else re.split("[:@]", PurePosixPath(spec.image).name)[0]
    spec = replace(spec, name=spec.name or name_after(stem), workdir=spec.workdir or FOLDER * bool(spec.files))
    _check(spec)
    if not (gpu_type := spec.gpu_type):
        return spec
    if not spec.gpus:
        raise UsageError("--gpu-type requests no GPU by itself; add --gpus")
    if not spec.force and len(meant := gpu_types(gpu_type)[0]) == 1:  # --force may be for nodes that do not exist yet
        gpu_type = meant.pop()
    if spec.selector.get(keys.GPU_PRODUCT, gpu_type) != gpu_type:
        raise UsageError(f"--gpu-type and --selector give different values of {keys.GPU_PRODUCT}")
    return replace(spec, selector={**spec.selector, keys.GPU_PRODUCT: gpu_type})


def _check(spec: JobSpec) -> None:
    if spec.queue:
        checked_name(spec.queue, "queue name")
    if spec.array and (spec.pods > 1 or spec.rack):
        raise UsageError("the tasks of --array are independent single pods; leave out --pods and --rack")
    for one, other in _OPPOSITES:
        if getattr(spec, one.replace("-", "_")) and getattr(spec, other.replace("-", "_")):
            raise UsageError(f"--{one} and --{other} contradict each other; give one")
    for name, request, limit in ("cpu", spec.cpu, spec.cpu_limit), ("memory", spec.memory, spec.memory_limit):
        if request and limit and exact(limit) < exact(request):
            raise UsageError(f"--{name}-limit {limit} is below --{name} {request}; change one")
    paths = [PurePosixPath(each.path) for each in (*spec.volumes, *spec.secrets) if each.path]
    if twice := [path for path in paths if paths.count(path) > 1]:
        raise UsageError(f"two volumes are mounted at {str(twice[0])!r}; give each its own path")
