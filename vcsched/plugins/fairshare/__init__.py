"""fairshare: puts namespaces and queues with little recent usage first (spec 11)."""

from vcsched.plugins.fairshare.plugin import FairShare

__all__ = ["FairShare"]
