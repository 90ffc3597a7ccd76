"""deviceshare: assigns parts of GPUs and NPUs to pods (spec 07 §6-11)."""

from vcsched.plugins.deviceshare.plugin import DeviceShare

__all__ = ["DeviceShare"]
