"""`vcsched replay`: runs a workload history again through the real scheduler, on a simulated clock."""

from vcsched.cli.replay.command import replay

__all__ = ["replay"]
