"""deviceshare: pods get parts of GPUs and NPUs, and are told which card (spec 07 §6-11)."""

from vcsched.plugins.deviceshare.plugin import DeviceShare

__all__ = ["DeviceShare"]
