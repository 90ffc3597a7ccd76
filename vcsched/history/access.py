"""Authenticates requests to the history.

Users query the history through the scheduler, which adds to each request the namespaces that the user may see. The
history trusts that list, so only the scheduler may send requests.
"""

import time

import msgspec
from aiohttp import web

from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.reviews import TOKENS
from vcsched.kube.serving import bearer_token

AUDIENCE = "vcsched-history"
"""The audience of the service account tokens that the history accepts. The API server rejects such tokens."""
_CACHED_S = 60.0
_LOOPBACK = ("127.0.0.1", "::1")


async def is_local(request: web.Request) -> bool:
    """Return whether a request comes from this machine, and not from a web page."""
    return request.remote in _LOOPBACK and "Origin" not in request.headers


class Reader:
    """Admits requests whose bearer token belongs to one given user.

    An accepted token is cached for `_CACHED_S` seconds.
    """

    def __init__(self, client: Client, user: str) -> None:
        self._client = client
        self._user = user
        self._accepted: dict[str, float] = {}

    async def admits(self, request: web.Request) -> bool:
        """Return whether a request has a valid token of the configured user, for the history's audience."""
        token, now = bearer_token(request), time.monotonic()
        self._accepted = {each: until for each, until in self._accepted.items() if now < until}
        if token and token.isascii() and token not in self._accepted and await self._user_of(token) == self._user:
            self._accepted[token] = now + _CACHED_S
        return token in self._accepted

    async def _user_of(self, token: str) -> str:
        spec = {"token": token, "audiences": [AUDIENCE]}
        review = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": spec}
        try:
            status = msgspec.json.decode(await self._client.create(TOKENS, msgspec.json.encode(review)))["status"]
        except ApiError as error:
            raise web.HTTPServiceUnavailable(text=f"the API server could not review the token: {error}") from None
        is_valid = status.get("authenticated") and AUDIENCE in status.get("audiences", ())
        return status["user"]["username"] if is_valid else ""
