"""nodeorder: the node scores of kube-scheduler (spec 06 §3)."""

from vcsched.plugins.nodeorder.plugin import NodeOrder

__all__ = ["NodeOrder"]
