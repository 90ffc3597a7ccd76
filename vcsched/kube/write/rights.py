"""Remembers which verbs the scheduler's RBAC role lacks, so that a permitted alternative request is sent straight away.

Volcano's role has no `patch` on statuses and no `get` on PodGroups (spec 08 §8.1). vcsched's role has both, but no
`update`.

A 403 alone does not prove that a verb is missing, because an API server that has just started refuses everything. A
verb counts as missing only if the alternative is known to be permitted: either an access review says so, or the
alternative has worked after a 403.
"""

import logging
import time
from collections.abc import Awaitable, Callable

from vcsched.kube import probe
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.probe import Right

log = logging.getLogger(__name__)


REVIEW_S = 600.0
"""After this time a missing verb is reviewed again, in case the role was widened."""


class Verbs:
    """Chooses between a request and its fallback by the permissions of our RBAC role.

    It remembers each missing permission, and when the permission was last confirmed to be missing.
    """

    def __init__(self, client: Client) -> None:
        self._client = client
        self._missing: dict[Right, float] = {}

    def refuse(self, right: Right) -> None:
        """Record that the RBAC role lacks the permission `right`, so that `either` uses the fallback request from now
        on.
        """
        if right not in self._missing:
            log.warning("our role may not %s: using get and update (one more request per write)", right)
        self._missing[right] = time.monotonic()

    async def either[T](
        self,
        right: Right,
        direct: Callable[[], Awaitable[T]],
        longer: Callable[[], Awaitable[T]],
        is_proof: Callable[[T], bool] = lambda _: True,
    ) -> T:
        """Send a request or its fallback, depending on the RBAC role, and return the result. Raises `ApiError`.

        - `direct`: sends the preferred request, which needs the permission `right`.
        - `longer`: the fallback, used if the role lacks `right`.
        - `is_proof`: says whether a result of `longer` proves that the fallback is permitted. A result proves nothing
          if `longer` had nothing to write.
        """
        if await self._lacks(right):
            try:
                return await longer()
            except ApiError as error:
                if not error.forbidden_by_role:
                    raise
            result = await direct()
            self._missing.pop(right, None)
            return result
        try:
            return await direct()
        except ApiError as error:
            if not error.forbidden_by_role:
                raise
            refusal = error
        try:
            result = await longer()
        except ApiError as error:
            if error.forbidden_by_role:
                raise refusal from error
            raise
        if is_proof(result):
            self.refuse(right)
        return result

    async def _lacks(self, right: Right) -> bool:
        since = self._missing.get(right)
        if since is None or time.monotonic() - since < REVIEW_S:
            return since is not None
        self._missing[right] = time.monotonic()  # one review serves all concurrent writes
        try:
            if not await probe.may(self._client, right):
                return True
        except ApiError as error:
            log.debug("the right to %s cannot be reviewed, so it is tried: %s", right, error)
        self._missing.pop(right, None)
        return False
