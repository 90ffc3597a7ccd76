"""fragmentation: prefers nodes whose remaining devices stay usable for later pods."""

from vcsched.plugins.fragmentation.plugin import Fragmentation

__all__ = ["Fragmentation"]
