"""Errors of requests, with the data that the retry rules need."""

import re
from typing import override

import msgspec

LONGEST_WAIT_S = 5.0
"""The cap on a server's Retry-After. A restarting server may ask for an hour, and be ready a moment later."""

_BY_AUTHORIZER = re.compile(r'User ".*" cannot \w+ resource')


class ApiError(Exception):
    """Raised when the API server refuses a request or does not answer.

    - `status`: the HTTP status, or 0 without a response.
    - `reason`: the API's machine-readable reason, such as "NotFound" or "Expired".
    - `retry_after_s`: the server's Retry-After, capped at `LONGEST_WAIT_S`, or 0.
    - `sent`: False if the request certainly did not reach the server.
    """

    def __init__(self, status: int, reason: str, message: str, retry_after_s: float = 0.0, sent: bool = True) -> None:
        super().__init__(message)
        self.status = status
        self.reason = reason
        self.message = message
        self.retry_after_s = retry_after_s
        self.sent = sent

    @override
    def __reduce__(self) -> tuple[type[ApiError], tuple[object, ...]]:
        return ApiError, (self.status, self.reason, self.message, self.retry_after_s, self.sent)

    @override
    def __str__(self) -> str:
        return f"{self.message} ({self.status} {self.reason})" if self.status else self.message

    @property
    def forbidden_by_role(self) -> bool:
        """Whether RBAC has refused the request. A 403 from admission control does not count; its message differs."""
        return self.status == 403 and _BY_AUTHORIZER.search(self.message) is not None

    @property
    def worth_a_retry(self) -> bool:
        """Whether the same request may succeed later."""
        return self.status in (0, 401, 408, 409, 429) or self.status >= 500


class LoginError(Exception):
    """The credentials cannot be loaded; the text names the file and the cause."""


class FencedError(Exception):
    """Requests are blocked, because the lease is lost or the daemon is stopping."""


class _Status(msgspec.Struct):
    reason: str = ""
    message: str = ""


_STATUS = msgspec.json.Decoder(_Status)


def from_answer(status: int, body: bytes, retry_after: str | None, what: str) -> ApiError:
    """Return the `ApiError` for an HTTP error response. `what` names the request, for responses without a message."""
    try:
        told = _STATUS.decode(body)
    except msgspec.DecodeError:
        told = _Status(message=body[:200].decode("utf-8", "replace").strip())
    try:
        wait_s = min(max(0.0, float(retry_after or 0)), LONGEST_WAIT_S)
    except ValueError:  # an HTTP date, which the API server never sends
        wait_s = 1.0
    return ApiError(status, told.reason or "", told.message or f"{what} was answered {status}", wait_s)
