"""task-topology: roles of one job that should share nodes, or should not (spec 07 §2)."""

from vcsched.plugins.task_topology.plugin import TaskTopology

__all__ = ["TaskTopology"]
