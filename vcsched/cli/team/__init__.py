"""`vcsched team`: add, list and remove teams."""

from vcsched.cli.team.command import team

__all__ = ["team"]
