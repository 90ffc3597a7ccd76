"""What `submit` tells the runner. The plan is JSON in a variable of the container."""

import json
from dataclasses import dataclass, field, fields, is_dataclass
from typing import Any

VERSION = 1
FOLDER = "/vcsched"
"""The folder of the container that holds the runner, the script and the sent files."""
INIT_CONTAINER = "vcsched-runner"
HOME, USER = f"{FOLDER}-home", "vcsched"
"""The home and the name of a user whose ID `submit` sets. The image may have no account for that ID."""
PLAN, SCRIPT, FILES = "VCSCHED_PLAN", "VCSCHED_SCRIPT", "VCSCHED_FILES_"
"""The variables with the plan, the script's text and, with a number appended, the parts of the sent files."""
ASKS_FOR_RUN = 199
"""The exit code with which a pod asks for a further run of its job."""
MOST_RUNS = 1000
"""The most runs that a job can ask for, whatever its manifest says."""
UNPREPARED = 126
"""The exit code of a pod that could not be prepared, as of a command that cannot be run."""


@dataclass(frozen=True, slots=True)
class Script:
    """The script of a job.

    - `path`: its place below the plan's folder.
    - `interpreter`: the command that runs it, or nothing if its `#!` line decides.
    - `word`: its name as the user typed it, if that could also mean a program of the container, which then runs.
    """

    path: str
    interpreter: list[str] = field(default_factory=list)
    word: str = ""


@dataclass(frozen=True, slots=True)
class Slurm:
    """What a job looks like to a script for Slurm. Each pod is a node.

    - `tasks`: in all pods together. `cpus` and `gpus` are those of one pod.
    - `variables`: those that only repeat a directive, without their prefix `SLURM_`.
    - `output`, `error`: Slurm's patterns for the names of files.
    - `needs_steps`: the job fails unless some task has run outside the first pod.
    """

    job_id: int
    name: str
    tasks: int = 1
    cpus: int = 1
    gpus: int = 0
    variables: dict[str, str] = field(default_factory=dict)
    chdir: str = ""
    output: str = ""
    error: str = ""
    truncates: bool = False
    may_restart: bool = True
    needs_steps: bool = False


@dataclass(frozen=True, slots=True)
class Plan:
    """What the runner does in each pod of a job.

    - `pods`: of a gang; each task of an array is a job of one pod.
    - `in_first_pod`: the command runs only there, and the other pods run the tasks of `srun`.
    - `signal`: is sent `signal_lead_s` before the time limit, to the tasks of `srun` or else to the command.
    - `volumes`, `folders`: the writable volumes, and the folders on them that the job names.
    - `log_file`: replaces the default place of the kept output. `{rank}` stands for the rank or task number.
    """

    job: str
    version: int = 0
    folder: str = FOLDER
    pods: int = 1
    is_array: bool = False
    in_first_pod: bool = False
    script: Script | None = None
    has_workdir: bool = False
    grace_s: int = 30
    signal: str = ""
    signal_lead_s: int = 0
    signals_tasks: bool = False
    volumes: list[str] = field(default_factory=list)
    folders: list[str] = field(default_factory=list)
    has_fence: bool = False
    keeps_output: bool = False
    log_file: str = ""
    max_runs: int = 1
    slurm: Slurm | None = None

    def as_text(self) -> str:
        """Return the plan as JSON, without the fields that have their defaults."""
        return json.dumps(_stated(self) | {"version": VERSION}, separators=(",", ":"))

    @staticmethod
    def from_text(text: str) -> Plan:
        """Read a plan. Raises `ValueError` for one of another version."""
        stated = json.loads(text)
        if stated.get("version") != VERSION:
            raise ValueError(
                f"the job has a plan of version {stated.get('version')}, and this runner reads version {VERSION}; "
                "submit it with the cluster's release of vcsched"
            )
        parts = {name: kind(**stated[name]) for name, kind in (("script", Script), ("slurm", Slurm)) if name in stated}
        return Plan(**stated | parts)


def _stated(part: Any) -> dict[str, Any]:
    values = ((each, getattr(part, each.name)) for each in fields(part))
    return {
        each.name: _stated(value) if is_dataclass(value) else value
        for each, value in values
        if value not in (each.default, [], {})
    }
