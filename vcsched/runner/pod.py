"""What the runner knows about its own pod, from the plan and from the variables that Kubernetes has set."""

import os
from dataclasses import dataclass
from pathlib import Path

from vcsched.runner.plan import PLAN, Plan
from vcsched.spans import spans_of


class FailureError(Exception):
    """The job cannot go on. The text tells its user why."""


def inherited() -> dict[str, str]:
    """Return the variables with which this process was started. Python adds a locale to `os.environ`."""
    entries = (each.partition("=") for each in os.fsdecode(Path("/proc/self/environ").read_bytes()).split("\0"))
    return {name: value for name, _, value in entries if name}


@dataclass(frozen=True, slots=True)
class Pod:
    """One pod of a job. `variables` are those of its container."""

    plan: Plan
    variables: dict[str, str]

    @staticmethod
    def own() -> Pod:
        """Return the pod of this process. Raises `ValueError`."""
        variables = inherited()
        return Pod(Plan.from_text(variables[PLAN]), variables)

    def value(self, name: str) -> str:
        """Return the variable VCSCHED_`name`, or ""."""
        return self.variables.get(f"VCSCHED_{name}", "")

    def count(self, name: str) -> int:
        return int(self.value(name)) if self.value(name).isdecimal() else 0

    @property
    def index(self) -> int:
        return int(self.variables["JOB_COMPLETION_INDEX"])

    @property
    def rank(self) -> int:
        """The pod's place in its gang."""
        return 0 if self.plan.is_array else self.index

    @property
    def number(self) -> int:
        """The pod's rank, or in an array the number of its task."""
        index = self.index
        for span in spans_of(self.value("ARRAY")):
            if index < len(span):
                return span[index]
            index -= len(span)
        return self.index

    @property
    def nodes(self) -> list[str]:
        """The host names of the gang's pods."""
        indexes = [self.index] if self.plan.is_array else range(self.plan.pods)
        return [f"{self.plan.job}-{index}" for index in indexes]

    @property
    def restarts(self) -> int:
        """The number of earlier runs. Until the controllers have counted them, Kubernetes' own counts stand in."""
        return self.count("RESTARTS") if self.value("RESTARTS") else self.count("FAILURES") + self.count("EXCUSED")

    @property
    def state_folder(self) -> Path:
        return Path(self.plan.folder, ".run")

    @property
    def programs_folder(self) -> Path:
        return Path(self.plan.folder, ".runner")
