"""task-topology: places the roles of a job on the same nodes, or on different ones (spec 07 §2)."""

from vcsched.plugins.task_topology.plugin import TaskTopology

__all__ = ["TaskTopology"]
