"""Volcano's predicate error cache: a node that refused one pod of a role is closed to the role's other pods, even if
their requests differ (spec 03 §8.5). Used only with the `roleSkip` compatibility switch."""

from typing import TYPE_CHECKING

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray
    from vcsched.framework.session import Session
    from vcsched.model.task import Task


class RoleErrors:
    """Cache of the nodes that have refused a pod, by job and role.

    It is never invalidated, and lives for one action or placement run.
    """

    def __init__(self) -> None:
        self._closed: dict[tuple[str, str], BoolArray] = {}

    @staticmethod
    def are_kept(ssn: Session, action: str) -> bool:
        """Return whether the configuration enables this cache for an action."""
        arguments = ssn.configuration.arguments_of(action)
        return ssn.compat.role_skip and arguments.bool("predicateErrorCacheEnable", True)

    def closed_to_role(self, task: Task, looked_at: BoolArray, passing: BoolArray) -> BoolArray:
        """Return a mask of the nodes that pass the filters for the task, but have refused an earlier pod of its role.

        Also record which nodes refuse this task: those in the mask `looked_at` that are not in the mask `passing`. The
        task must have a role.
        """
        key = (task.job_key, task.role)
        before = self._closed.get(key)
        if before is None:
            before = np.zeros_like(passing)
        self._closed[key] = before | (looked_at & ~passing)
        return before & passing
