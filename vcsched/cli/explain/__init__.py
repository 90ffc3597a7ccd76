"""`vcsched explain`: why something waits, as the running scheduler sees it.

The command fetches the answer from the scheduler's HTTP API, and the scheduler computes it between two sessions. Each
kind of answer has a module here that formats it as text.
"""

from vcsched.cli.explain.command import explain

__all__ = ["explain"]
