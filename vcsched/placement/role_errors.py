"""Errors kept by role: a node that refused one pod of a role is closed to the next ones, even if these ask for
something else. That is Volcano's way (spec 03 §8.5), followed only where `roleSkip` asks for it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray
    from vcsched.framework.session import Session
    from vcsched.model.task import Task


class RoleErrors:
    """The nodes that are closed to each role of a job, over the searches of one action or placement run."""

    def __init__(self) -> None:
        self._closed: dict[tuple[str, str], BoolArray] = {}

    @staticmethod
    def are_kept(ssn: Session, action: str) -> bool:
        """Whether an action keeps them."""
        arguments = ssn.configuration.arguments_of(action)
        return ssn.compat.role_skip and arguments.bool("predicateErrorCacheEnable", True)

    def stand_against(self, task: Task, looked_at: BoolArray, passing: BoolArray) -> BoolArray:
        """bool[n]: nodes that would take the task, but are closed to its role. Those that were looked at and do not
        take it are closed from now on. Nobody asks for pods without a role."""
        key = (task.job_key, task.role)
        before = self._closed.get(key)
        if before is None:
            before = np.zeros_like(passing)
        self._closed[key] = before | (looked_at & ~passing)
        return before & passing
