"""`vcsched wait`. `vcsched.client` uses the same code, except for the printing."""

from vcsched.cli.wait.command import wait

__all__ = ["wait"]
