"""Authenticates and authorizes the callers of vcsched's HTTP API through the API server.

A TokenReview identifies the caller, and a SubjectAccessReview checks their permissions. A user who may list the jobs of
a namespace may also learn why one of them is pending. The right to list any one of `_JOBS` counts as that.
"""

import asyncio
from collections.abc import Collection
from functools import partial
from typing import Any

import msgspec

from vcsched.kube import caller_tokens
from vcsched.kube.caller_tokens import ACCOUNT, AUDIENCE, LIFETIME_S, User
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.keys import SCHEDULING_GROUP

TOKENS = "/apis/authentication.k8s.io/v1/tokenreviews"
ACCESS = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
UNKNOWN_TOKEN = "UnknownToken"
AT_ONCE = 8
"""The most SubjectAccessReviews that run at once for one caller.

A caller needs up to three reviews for each namespace, and a thousand at once would delay binds.
"""
_JOBS = (("batch", "jobs"), (SCHEDULING_GROUP, "podgroups"), ("batch.volcano.sh", "jobs"))


async def listable(
    client: Client, token: str, namespaces: Collection[str], caller_namespace: str = "", of_logs: bool = False
) -> list[str] | None:
    """Return the namespaces among `namespaces` in which the owner of `token` may list jobs.

    Return None if the owner may list them cluster-wide. With `of_logs`, the right to read logs is checked instead.

    `caller_namespace` is the namespace of the ServiceAccount `caller_tokens.ACCOUNT`. For a token of that account, the
    permissions checked are those of the user who is named in the token.

    Raises `ApiError`, with the reason `UNKNOWN_TOKEN` if the token is invalid.
    """
    user = await _owner(client, token)
    if user is None:
        raise ApiError(403, UNKNOWN_TOKEN, "the cluster does not know this token: it may have expired")
    if user.get("username") == f"system:serviceaccount:{caller_namespace}:{ACCOUNT}":
        user = await _named_user(client, token, caller_namespace)
    may = partial(_may_read_logs if of_logs else _may_list, client, user)
    if await may(""):
        return None
    in_turn = asyncio.Semaphore(AT_ONCE)

    async def asked(namespace: str) -> bool:
        async with in_turn:
            return await may(namespace)

    names = sorted(namespaces)
    return [name for name, may in zip(names, await asyncio.gather(*map(asked, names)), strict=True) if may]


async def may_scrape(client: Client, token: str) -> bool:
    """Return whether the owner of a token may get /metrics, as kube-scheduler decides it. Raises `ApiError`."""
    user = await _owner(client, token)
    return user is not None and await _may(client, user, nonResourceAttributes={"verb": "get", "path": "/metrics"})


async def _owner(client: Client, token: str) -> User | None:
    """Return the user who owns a token according to a TokenReview, or None if the token is not valid.

    The token's audience may be vcsched or the API server.
    """
    audiences = {"audiences": [AUDIENCE]} if caller_tokens.is_for_vcsched(token) else {}
    review = await _review(client, TOKENS, "authentication.k8s.io/v1", "TokenReview", {"token": token, **audiences})
    return review.get("user", {}) if review.get("authenticated") else None


async def _named_user(client: Client, token: str, namespace: str) -> User:
    """Return the user named in a token of the caller ServiceAccount (see `caller_tokens`). The token must have passed a
    TokenReview.

    Only the admission policy ensures that the name is true. So the token is refused unless both of these hold:

    - The policy denies a token request with a false name right now.
    - The token is short-lived, so that a token forged while the policy was missing soon expires.
    """
    claims = caller_tokens.claims_of(token)
    user = caller_tokens.named_user(claims.audiences)
    if not user["username"] or claims.exp - claims.iat > LIFETIME_S:
        raise ApiError(403, UNKNOWN_TOKEN, f"a token of {ACCOUNT} must name a user and last at most {LIFETIME_S} s")
    path, false_name = caller_tokens.token_request(namespace, {"username": "vcsched-policy-check"})
    try:
        await client.create(f"{path}?dryRun=All", msgspec.json.encode(false_name))
    except ApiError as error:
        if "ValidatingAdmissionPolicy" in error.message:
            return user
        raise
    text = f"the admission policy for tokens of {namespace}/{ACCOUNT} is not in force; an administrator must restore it"
    raise ApiError(403, UNKNOWN_TOKEN, text)


async def _may_list(client: Client, user: User, namespace: str) -> bool:
    for group, resource in _JOBS:
        attributes = {"verb": "list", "group": group, "resource": resource, "namespace": namespace}
        if await _may(client, user, resourceAttributes=attributes):
            return True
    return False


async def _may_read_logs(client: Client, user: User, namespace: str) -> bool:
    attributes = {"verb": "get", "resource": "pods", "subresource": "log", "namespace": namespace}
    return await _may(client, user, resourceAttributes=attributes)


async def _may(client: Client, user: User, **attributes: dict[str, str]) -> bool:
    who = {
        "user": user.get("username", ""),
        "uid": user.get("uid", ""),
        "groups": user.get("groups", []),
        "extra": user.get("extra", {}),
    }
    review = await _review(client, ACCESS, "authorization.k8s.io/v1", "SubjectAccessReview", who | attributes)
    return bool(review.get("allowed"))


async def _review(client: Client, path: str, version: str, kind: str, spec: dict[str, Any]) -> dict[str, Any]:
    """Create a TokenReview or SubjectAccessReview, and return its status."""
    raw = await client.create(path, msgspec.json.encode({"apiVersion": version, "kind": kind, "spec": spec}))
    status: dict[str, Any] = msgspec.json.decode(raw).get("status", {})
    return status
