"""extender: asks an HTTP service about nodes, victims, jobs and queues (spec 06 §8)."""

from vcsched.plugins.extender.plugin import Extender

__all__ = ["Extender"]
