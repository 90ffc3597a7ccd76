"""`vcsched logs`: `progress` finds the pods and the state of a job, and `streams` prints their logs."""

from vcsched.cli.logs.command import logs

__all__ = ["logs"]
