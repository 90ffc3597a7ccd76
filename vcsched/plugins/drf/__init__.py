"""drf: puts the job with the smallest dominant resource share first (spec 05 §6)."""

from vcsched.plugins.drf.plugin import Drf

__all__ = ["Drf"]
