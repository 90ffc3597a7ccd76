"""`vcsched submit`. The command `vcsched shell` uses the same options, manifest and checks."""

from vcsched.cli.submit.command import submit

__all__ = ["submit"]
