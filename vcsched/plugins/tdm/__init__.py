"""tdm: lets pods use revocable nodes during certain hours of the day (spec 05 §14-15)."""

from vcsched.plugins.tdm.plugin import Tdm

__all__ = ["Tdm"]
