"""The fence: one switch through which every request passes, so that a lost lease stops them all at once.

A replica that lost its lease must not write any more, since another one may be active. The fence is shut by `shut`,
and automatically when the lease was not renewed in time (`valid_until`). A process that was stopped for a minute
therefore finds it shut when it continues.
"""

import math
import time
from collections.abc import Callable

from vcsched.kube.http.errors import FencedError


class Fence:
    """A switch that blocks all API requests once it is shut, or once `valid_until` has passed. After `shut`, which any
    thread may call, it never opens again.
    """

    def __init__(self) -> None:
        self.valid_until = math.inf  # time.monotonic() seconds; kept by the lease
        self.on_shut: list[Callable[[], None]] = []  # called once, in the thread that shuts
        self._shut = ""

    @property
    def is_shut(self) -> bool:
        return bool(self._shut) or time.monotonic() > self.valid_until

    def check(self) -> None:
        """Raise `FencedError` if the fence is shut, so that no request may be sent."""
        if self._shut:
            raise FencedError(self._shut)
        if time.monotonic() > self.valid_until:
            raise FencedError("the lease was not renewed in time")

    def shut(self, why: str) -> None:
        if self._shut:
            return
        self._shut = why
        for call in self.on_shut:
            call()
