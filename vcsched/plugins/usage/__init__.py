"""usage: keeps pods off nodes whose measured load is high, and prefers those where it is low (spec 06 §6)."""

from vcsched.plugins.usage.plugin import Usage

__all__ = ["Usage"]
