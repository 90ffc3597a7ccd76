"""fairshare: lets namespaces and queues go first that have used little of late (spec 11)."""

from vcsched.plugins.fairshare.plugin import FairShare

__all__ = ["FairShare"]
