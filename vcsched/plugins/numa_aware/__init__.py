"""numa-aware: places pods with exclusive CPUs where the kubelet can align them."""

from vcsched.plugins.numa_aware.plugin import NumaAware

__all__ = ["NumaAware"]
