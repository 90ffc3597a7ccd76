"""`vcsched submit`. The command `vcsched shell` has some of the same options."""

from vcsched.cli.submit.command import submit

__all__ = ["submit"]
