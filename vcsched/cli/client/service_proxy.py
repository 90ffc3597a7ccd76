"""Reaches the scheduler through the API server's proxy of a Service, for a user who may not port-forward.

The scheduler is shown a token that names the user and is of no use at the API server (`kube.caller_tokens`). A user
who gets none, as on an installation of release 0.4.0, sends their login token to that release's plain Services, with a
warning. Where the chart has closed those, the token never reaches the scheduler.
"""

import time
from dataclasses import replace

import click

from vcsched.cli.client.cluster import Cluster, connected
from vcsched.cli.client.failover import STANDBY, Answer, Request
from vcsched.cli.text.notes import say
from vcsched.kube import caller_tokens
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.login import Login
from vcsched.kube.keys import TOKEN_HEADER
from vcsched.kube.printable import printable

PLAIN_QUESTIONS, PLAIN_PAGE = "vcsched-questions", "vcsched-page"
_TLS_SERVICE = "https:vcsched-tls:https"
_TRIES = 12  # the proxy picks a replica at random
_ASK_FOR_A_GRANT = "ask an administrator to add you to the chart's value user_access"
_OLD_GRANT = "your access to the scheduler is that of release 0.4.0, which needs a login token"
_ASK_TO_UPGRADE = "ask an administrator to upgrade the installation or your Role"


class NoAccessError(click.ClickException):
    """The user has no grant, or has named a namespace in which no scheduler runs."""


class ServiceProxy:
    """Sends requests to the scheduler in the namespace `home`. `token` is that of --token, or "" to request one.

    A requested token is cached for half of its lifetime, since the scheduler caches its reviews by token.
    """

    def __init__(self, login: Login, home: str, token: str, plain_service: str = PLAIN_QUESTIONS) -> None:
        self._login, self._home, self._given, self._plain_service = login, home, token, plain_service
        self._cached = "", 0.0  # the token, and the time at which it is replaced

    def send(self, request: Request) -> Answer:
        """Return the answer of the leader, or else of a standby or of the proxy. Raises `click.ClickException`."""
        token = self._given or self._token()
        service = _TLS_SERVICE if caller_tokens.is_for_vcsched(token) else self._plain_service
        path = f"/api/v1/namespaces/{self._home}/services/{service}/proxy{request.target}"
        # The proxy removes the Authorization header, so the token has a header of its own.
        with connected(replace(self._login, impersonation=(*self._login.impersonation, (TOKEN_HEADER, token)))) as api:
            for _ in range(_TRIES):
                sending = api.client.request(request.method, path, request.body, "text/plain", None, request.timeout_s)
                try:
                    return 200, api.run(sending)
                except ApiError as error:
                    status, text = self._refusal(error, service)
                finally:
                    self._login.credential = api.client.login.credential  # it may have been renewed
                if not text.startswith(STANDBY):
                    break
        return status, text.encode()

    def _refusal(self, error: ApiError, service: str) -> tuple[int, str]:
        if error.reason in ("Forbidden", "NotFound"):  # from the API server; the scheduler gives no reason
            closed = "" if service == _TLS_SERVICE else "with tls.required it takes no login token; otherwise "
            raise click.ClickException(
                printable(f"the scheduler cannot be reached: {error}; {closed}{_ASK_FOR_A_GRANT}")
            ) from None
        if error.reason == "Connection" and error.sent:  # the replica ended while it answered
            return 502, error.message
        if not error.status:
            raise error
        if error.message.startswith("no endpoints available"):
            return error.status, f"{error.message}: its pods are not ready; try again in a minute"
        return error.status, error.message

    def _token(self) -> str:
        if time.time() >= self._cached[1]:
            self._cached = self._request_token(), time.time() + caller_tokens.LIFETIME_S / 2
        return self._cached[0]

    def _request_token(self) -> str:
        with connected(replace(self._login)) as api:  # a copy, since the page's threads each run an event loop
            review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
            try:
                me = api.request("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", review)
                issued = api.request("POST", *caller_tokens.token_request(self._home, me["status"]["userInfo"]))
            except ApiError as error:
                if error.status not in (403, 404):
                    raise
                return self._login_token(api, error)
        return str(issued["status"]["token"])

    def _login_token(self, api: Cluster, refusal: ApiError) -> str:
        """Return the user's own bearer token, as a fallback for RBAC rules of release 0.4.0, which allow only the plain
        HTTP Service. Raises `click.ClickException` if the user may not use that Service, has no bearer token, or uses
        --as: the token would then identify the impersonator, not the impersonated user."""
        scheme, _, own = api.client.login.header.partition(" ")
        old_way = {"resource": "services", "subresource": "proxy", "name": self._plain_service}
        if not api.may(namespace=self._home, verb="get", **old_way):
            text = f"you may not ask a scheduler in namespace {self._home}: {refusal}"
            raise NoAccessError(printable(f"{text}; if it runs there, {_ASK_FOR_A_GRANT}"))
        if scheme != "Bearer" or api.client.login.impersonation:
            raise click.ClickException(f"{_OLD_GRANT}, and you have none to send; give --token, or {_ASK_TO_UPGRADE}")
        if (ctx := click.get_current_context(silent=True)) is not None and not ctx.resilient_parsing:
            say(f"Warning: {_OLD_GRANT}, so yours is sent over plain HTTP; {_ASK_TO_UPGRADE}")
        return own
