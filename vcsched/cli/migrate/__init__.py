"""`vcsched migrate`: queues and configuration for a cluster that runs Volcano, Kueue, KAI or YuniKorn.

`files` and `cluster` read objects, a module for each system translates them into a `Migration`, `tree` makes the queues
valid, and `command` prints the differences and writes the files.
"""

from vcsched.cli.migrate.command import migrate

__all__ = ["migrate"]
