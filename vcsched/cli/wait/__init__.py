"""`vcsched wait`. `vcsched.client` shares all of it but the printing."""

from vcsched.cli.wait.command import wait

__all__ = ["wait"]
