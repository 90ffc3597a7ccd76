"""`vcsched explain`: why something waits, as the running scheduler sees it.

The daemon computes the answer between two sessions and serves it at its health address (`ask`). Each kind of answer has
a module here that formats it as text.
"""

from vcsched.cli.explain.command import explain

__all__ = ["explain"]
