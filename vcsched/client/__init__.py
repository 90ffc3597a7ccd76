"""Submit and follow jobs from Python. The commands of `vcsched` stand on this package."""

from importlib import import_module
from typing import TYPE_CHECKING

from vcsched.client.errors import (
    AccessError,
    Error,
    InvalidError,
    NotFoundError,
    RefusedError,
    UnavailableError,
)

if TYPE_CHECKING:
    from vcsched.client.answers import Explanation, Status
    from vcsched.client.client import Client, WaitTimeoutError
    from vcsched.client.wait.results import Result
    from vcsched.client.workloads.identity import Job
else:

    def __getattr__(name):
        """Import the classes at their first use, since most commands need only a part of this package."""
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module("vcsched.client.client"), name)


__all__ = [
    "AccessError",
    "Client",
    "Error",
    "Explanation",
    "InvalidError",
    "Job",
    "NotFoundError",
    "RefusedError",
    "Result",
    "Status",
    "UnavailableError",
    "WaitTimeoutError",
]
