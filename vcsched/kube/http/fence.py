"""A switch that stops all requests to the API server at once. It is unrelated to the fences of `submit` pods.

A replica that has lost its lease must not write any more, since another replica may be active. So every request first
checks the `Fence`. The fence is *shut*, that is it blocks requests, after a call of `shut`. It also shuts by itself
when the lease was not renewed in time (`valid_until`). Thus even a process that was frozen for a minute sends nothing
when it continues.
"""

import math
import time
from collections.abc import Callable

from vcsched.kube.http.errors import FencedError


class Fence:
    """A switch that blocks all API requests once `shut` is called or `valid_until` has passed.

    Any thread may call `shut`. After that call, requests stay blocked for good.
    """

    def __init__(self) -> None:
        self.valid_until = math.inf  # time.monotonic() seconds; kept by the lease
        self.on_shut: list[Callable[[], None]] = []  # called once, in the thread that shuts
        self._shut = ""

    @property
    def is_shut(self) -> bool:
        return bool(self._shut) or time.monotonic() > self.valid_until

    def check(self) -> None:
        """Raise `FencedError` if API requests are blocked. Call this before sending a request."""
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
