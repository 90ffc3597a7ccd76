"""Nominations: the node to which a pending pod is nominated (spec 04 §10)."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.model.task import Task


def nominated_node_name(task: Task) -> str:
    """Return the name of a task's nominated node, or "".

    Our last write counts even if the watch has not shown it yet.
    """
    said = task.marked
    return str(said.nominated if said is not None else task.nominated)
