"""The description of a job that `submit`, `shell` and `Client.submit` create."""

import posixpath
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import PurePosixPath
from typing import Any, NamedTuple

from vcsched.client.submit.script import Script
from vcsched.kube import keys
from vcsched.kube.workloads.arrays import Array
from vcsched.runner.plan import Slurm

RETRIES, MAX_RUNS = 3, 10


class Mount(NamedTuple):
    """A PersistentVolumeClaim or Secret to mount in the container. A Secret without a `path` becomes variables."""

    name: str
    path: str
    is_read_only: bool


class TimeSignal(NamedTuple):
    """A signal that is sent `lead_s` seconds before the job's time limit.

    In a job for Slurm, it goes to the tasks of `srun`, or to the script itself if `is_for_script`.
    """

    name: str
    lead_s: int
    is_for_script: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class JobSpec:
    """A job. Most fields are options of `vcsched submit`, and `options` reads them from text.

    Make one with `stating`, so that the script's directives and the team's defaults fill in only what is left open.
    """

    name: str = ""
    namespace: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)

    image: str = ""
    command: tuple[str, ...] = ()
    """With a script, its arguments."""
    script: Script | None = None
    files: tuple[str, ...] = ()
    workdir: str = ""
    env: Mapping[str, str] = field(default_factory=dict)
    volumes: tuple[Mount, ...] = ()
    secrets: tuple[Mount, ...] = ()
    run_as: tuple[int, int] | None = None
    fs_group: int | None = None
    pull_secrets: tuple[str, ...] = ()
    runner_image: str = ""

    pods: int = 1
    array: Array | None = None
    in_first_pod: bool = False
    in_every_pod: bool = False
    gpus: int = 0
    gpu_resource: str = keys.NVIDIA_GPU
    gpu_type: str = ""
    cpu: str = "1"
    memory: str = ""
    cpu_limit: str = ""
    memory_limit: str = ""
    shm_size: str = ""

    scheduler_name: str = "volcano"
    queue: str = ""
    priority_class: str = ""
    selector: Mapping[str, str] = field(default_factory=dict)
    excluded_nodes: tuple[str, ...] = ()
    rack: str = ""
    after: tuple[str, ...] = ()

    time_s: int = 0
    signal: TimeSignal | None = None
    grace_period_s: int = 0
    retries: int | None = None
    requeue: bool = False
    max_runs: int = MAX_RUNS
    force_delete: bool = False
    no_force_delete: bool = False
    log_dir: str = ""
    no_keep_output: bool = False

    force: bool = False
    no_defaults: bool = False
    directives: tuple[str, ...] = ()
    skipped_directives: tuple[str, ...] = ()
    slurm: Slurm | None = None
    """What the job looks like to its script, if that is one for Slurm."""
    stated: frozenset[str] = frozenset()
    """The fields that have been given a value."""

    def stating(self, **fields: Any) -> JobSpec:
        """Return this job with some more fields."""
        return replace(self, **fields, stated=self.stated.union(fields))

    @property
    def writable_volumes(self) -> list[str]:
        return [each.path for each in self.volumes if not each.is_read_only]

    def is_on_volume(self, path: str) -> bool:
        """Return whether a file of the container is on a claim that is mounted for writing."""
        folders = PurePosixPath(posixpath.normpath(path)).parents
        mounts = [each for each in self.volumes if PurePosixPath(each.path) in folders]
        return bool(mounts) and not max(mounts, key=lambda each: len(each.path)).is_read_only
