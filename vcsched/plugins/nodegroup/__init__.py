"""nodegroup: keeps the pods of a queue on its node groups, within limits for each group (spec 06 §5)."""

from vcsched.plugins.nodegroup.plugin import NodeGroup

__all__ = ["NodeGroup"]
