"""What a pod's runner tells the programs beside it, such as `srun`, in a file that only the pod's user can read."""

import json
import os
from dataclasses import asdict, dataclass, field
from pathlib import Path

from vcsched.runner import wire
from vcsched.runner.plan import Plan, Slurm
from vcsched.runner.wire import RUNNING, Address, Link

_FILE = "session.json"


@dataclass(frozen=True, slots=True)
class Session:
    """The present run of a job, as seen from one pod.

    - `added`: the variables that the runner has changed for the pod's command, which starts in `directory`.
    - `arguments`: those of the job's script.
    - `nodes`, `addresses`: the names of the gang's pods, and where their runners listen.
    - `started`: the Unix time from which the time limit `limit_s` counts.
    """

    plan_text: str
    rank: int
    directory: str
    added: dict[str, str]
    arguments: list[str] = field(default_factory=list)
    started: float = 0.0
    limit_s: int = 0
    key: str = ""
    nodes: list[str] = field(default_factory=list)
    addresses: list[Address] = field(default_factory=list)

    @property
    def plan(self) -> Plan:
        return Plan.from_text(self.plan_text)

    @property
    def slurm(self) -> Slurm:
        slurm = self.plan.slurm
        assert slurm is not None, "only a job for Slurm has its programs"
        return slurm

    @property
    def job_id(self) -> str:
        return self.added.get("SLURM_JOB_ID", str(self.slurm.job_id))

    def save(self, folder: Path) -> None:
        draft = folder / f"{_FILE}.new"
        with open(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
            json.dump(asdict(self), file)
        draft.replace(folder / _FILE)

    @staticmethod
    def load(folder: Path) -> Session:
        return Session(**json.loads((folder / _FILE).read_text()))

    async def connect(self, rank: int = 0) -> Link:
        """Connect to the runner of a pod, by default to the one that runs the script. Raises `OSError`."""
        return await wire.connect(Address(*self.addresses[rank]), RUNNING, self.key)
