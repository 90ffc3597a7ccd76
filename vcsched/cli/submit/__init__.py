"""`vcsched submit`. `shell` shares its options, its manifest and its checks."""

from vcsched.cli.submit.command import submit

__all__ = ["submit"]
