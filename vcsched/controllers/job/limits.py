"""Size limits for a vcjob, and for the objects that are generated from it (docs/reference/limits.md).

A few lines of spec can ask for gigabytes of host lists and pods. Sizes are therefore computed from the spec, and a job
beyond a limit is refused before anything is built from it.
"""

from collections.abc import Iterator

from vcsched.controllers.job.plugins.base import DATA_BYTES, ENTRY_BYTES, Plugin
from vcsched.controllers.job.spec import MOST_PODS, Job
from vcsched.model.limits import ROLES, VOLUMES

POLICIES = 512  # in one list; there are 255 exit codes
ADDED_BYTES = 1 << 20  # to one pod; etcd stores no object above 1.5 MiB


def excess(job: Job, plugins: list[Plugin]) -> str:
    """Return the first limit that a job exceeds, or ""."""
    for what, size, limit in _sizes(job, plugins):
        if size > limit:
            return f"{what.format(size)}; a job can have {limit} at most"
    return ""


def _sizes(job: Job, plugins: list[Plugin]) -> Iterator[tuple[str, int, int]]:
    spec = job.spec
    yield "spec.tasks has {} tasks", len(spec.tasks), ROLES
    yield "spec.tasks have {} replicas", job.replicas, MOST_PODS
    yield "spec.volumes has {} entries", len(spec.volumes), VOLUMES
    yield "spec.policies has {} entries", len(spec.policies), POLICIES
    for plugin in plugins:
        what = f"spec.plugins.{plugin.name}: with these replicas and names, the host list has {{}} bytes"
        yield what, plugin.data_bytes(), DATA_BYTES
    mounts = sum(ENTRY_BYTES + len(volume.mount_path) for volume in spec.volumes)
    for position, task in enumerate(spec.tasks):
        yield f"spec.tasks[{position}].policies has {{}} entries", len(task.policies), POLICIES
        added = len(task.containers) * (mounts + sum(plugin.container_bytes(task) for plugin in plugins))
        yield (
            f"spec.tasks[{position}]: plugins and volumes add {{}} bytes to the containers of a pod",
            added,
            ADDED_BYTES,
        )
