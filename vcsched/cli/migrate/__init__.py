"""`vcsched migrate`: queues and configuration for a cluster that runs Volcano, Kueue, KAI or YuniKorn.

- `files`, `cluster`: read the old system's objects.
- `volcano`, `kueue`, `kai`, `yunikorn`: translate those objects into a `Migration`.
- `tree`: makes the queues valid.
- `command`: prints the differences and writes the files.
"""

from vcsched.cli.migrate.command import migrate

__all__ = ["migrate"]
