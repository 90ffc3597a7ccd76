"""Tokens with which a user proves their identity to vcsched, without handing over a credential for the API server.

The API server issues tokens only for ServiceAccounts. So a user requests a token for the ServiceAccount `ACCOUNT`,
which has no rights, and writes their own identity into the token's audiences. The chart's admission policy refuses a
token request that names anybody but the requester. The scheduler can therefore trust the identity in the audiences, and
checks that user's RBAC permissions.
"""

import base64
from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

ACCOUNT = "vcsched-caller"
"""The ServiceAccount for which users request their caller tokens.

It is in the scheduler's namespace, so that only administrators can run a pod that mounts a token of this account.
"""
AUDIENCE = "vcsched"
LIFETIME_S = 600
"""The lifetime of a caller token. It is the shortest that the API server grants."""
IN_BODY = "in-body"
"""The value of the token's header that says that the token is the first line of the request's body."""
_MOST_IN_HEADER = 8000  # nginx refuses a header above 8 KiB

User = Mapping[str, Any]
"""The API's UserInfo: `username`, `uid`, `groups` and `extra`."""


class Claims(msgspec.Struct):
    """The unverified claims of a JSON web token.

    They can be trusted only after a TokenReview has accepted the token.
    """

    aud: list[str] | str = ""
    iat: float = 0.0
    exp: float = float("inf")

    @property
    def audiences(self) -> list[str]:
        return [self.aud] if isinstance(self.aud, str) else self.aud


def claims_of(token: str) -> Claims:
    """Decode a JSON web token without checking its signature. Any other token has no claims."""
    try:
        _, payload, _ = token.split(".")
        return msgspec.json.decode(base64.urlsafe_b64decode(payload + "=="), type=Claims)
    except ValueError, RecursionError:
        return Claims()


def is_for_vcsched(token: str) -> bool:
    """Return whether a token claims vcsched's audience."""
    return AUDIENCE in claims_of(token).audiences


def token_request(namespace: str, user: User) -> tuple[str, dict[str, Any]]:
    """Return the API path and the body of a TokenRequest for a token whose audiences identify `user`.

    `namespace` is the scheduler's namespace.
    """
    fields = [f"user:{user.get('username', '')}", f"uid:{user.get('uid', '')}"]
    fields += [f"group:{group}" for group in user.get("groups") or ()]
    fields += [f"extra:{key}={value}" for key, values in (user.get("extra") or {}).items() for value in values or ()]
    spec = {"audiences": [AUDIENCE, *(f"{AUDIENCE}:{field}" for field in fields)], "expirationSeconds": LIFETIME_S}
    path = f"/api/v1/namespaces/{namespace}/serviceaccounts/{ACCOUNT}/token"
    return path, {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": spec}


def packed(token: str, body: bytes) -> tuple[str, bytes]:
    """Return the value of the token's header and the body, for a request through the API server's proxy.

    A token lists all groups of its user. If that makes it too long for a header, it goes into the body.
    """
    return (token, body) if len(token) <= _MOST_IN_HEADER else (IN_BODY, f"{token}\n".encode() + body)


def unpacked(header: str, body: str) -> tuple[str, str]:
    """Return the token and the body that were given to `packed`."""
    if header != IN_BODY:
        return header, body
    token, _, rest = body.partition("\n")
    return token, rest


def named_user(audiences: Iterable[str]) -> User:
    """Return the user that `token_request` has written into these audiences."""
    user: dict[str, Any] = {"username": "", "uid": "", "groups": [], "extra": {}}
    for audience in audiences:
        match audience.split(":", 2):
            case [_, "user", name]:
                user["username"] = name
            case [_, "uid", uid]:
                user["uid"] = uid
            case [_, "group", group]:
                user["groups"].append(group)
            case [_, "extra", pair]:
                key, _, value = pair.partition("=")
                user["extra"].setdefault(key, []).append(value)
    return user
