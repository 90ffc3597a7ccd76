"""Alias of `vcsched.scheduler`."""

from vcsched.scheduler import Report, Scheduler

__all__ = ["Report", "Scheduler"]
