"""reservation: reserves nodes and queue share for gangs that have waited too long, so that they do not starve."""

from vcsched.plugins.reservation.plugin import Reservation

__all__ = ["Reservation"]
