"""Reaches the scheduler through the API server's Service proxy, for a user who may not port-forward.

The user's own credentials are not passed on. The scheduler gets a separate token that identifies the user, and that the
API server does not accept (`kube.caller_tokens`).

A leader whose sessions fail is not ready, but can still say why jobs wait. Such a leader is reached through a second
Service, which includes unready pods. The second Service is tried last, because it also includes the pods of dead nodes,
which never answer.
"""

import time
from contextlib import suppress
from dataclasses import replace

from vcsched.client.access.cluster import connected
from vcsched.client.access.failover import STANDBY, Answer, Request
from vcsched.client.errors import InvalidError, NoAccessError
from vcsched.kube import caller_tokens
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.login import Login
from vcsched.kube.keys import TOKEN_HEADER
from vcsched.kube.printable import printable

_READY_PODS, _ALL_PODS = "https:vcsched-tls:https", "https:vcsched-tls-all:https"
_NO_ENDPOINTS, _UNREACHED = b"no endpoints available", b"error trying to reach service"  # said by the API server
_STARTING = "no answer yet"
_TRIES = 12  # the proxy picks a replica at random
_ASK_FOR_ACCESS = "ask an administrator to add you to the chart's value user_access.may_ask"


class ServiceProxy:
    """Sends requests to the scheduler in the namespace `home`, through the API server's Service proxy.

    `token` is the value of --token. If it is "", a token is requested from the API server. A requested token is reused
    for half of its lifetime, since the scheduler caches its permission checks by token.
    """

    def __init__(self, login: Login, home: str, token: str) -> None:
        if token and not caller_tokens.is_for_vcsched(token):
            raise InvalidError(
                "--token is not for the audience vcsched, and the scheduler gets no login token; leave it out, "
                "or make one with `kubectl create token ACCOUNT --audience vcsched`"
            )
        self._login, self._home, self._given = login, home, token
        self._cached = "", 0.0  # the token, and the time at which it is replaced

    def send(self, request: Request) -> Answer:
        """Send a request and return the leader's answer.

        If no leader answers, return the answer of a standby or of the proxy itself. Raises `Error`.
        """
        token, body = caller_tokens.packed(self._given or self._token(), request.body or b"")
        if token == caller_tokens.IN_BODY:
            request = request._replace(method="POST", body=body)
        answer = self._ask(_READY_PODS, token, request)
        if answer[0] == 503 and answer[1].startswith((STANDBY.encode(), _NO_ENDPOINTS)):
            with suppress(NoAccessError):  # the chart of 0.5.0 has no such Service
                status, text = self._ask(_ALL_PODS, token, request)
                if not text.startswith((_NO_ENDPOINTS, _UNREACHED)):
                    return status, text
        return answer

    def _ask(self, service: str, token: str, request: Request) -> Answer:
        """Send a request through one Service.

        Repeat it while the proxy picks a standby or a pod that is still starting.
        """
        path = f"/api/v1/namespaces/{self._home}/services/{service}/proxy{request.target}"
        # The proxy removes the Authorization header, so the token has a header of its own.
        with connected(replace(self._login, impersonation=(*self._login.impersonation, (TOKEN_HEADER, token)))) as api:
            for _ in range(_TRIES):
                sending = api.client.request(request.method, path, request.body, "text/plain", None, request.timeout_s)
                try:
                    return 200, api.run(sending)
                except ApiError as error:
                    status, text = self._refusal(error)
                finally:
                    self._login.credential = api.client.login.credential  # it may have been renewed
                is_starting = text.startswith(_STARTING) or text.endswith("connection refused")
                if not (text.startswith(STANDBY) or (service == _ALL_PODS and is_starting)):
                    break
        return status, text.encode()

    def _refusal(self, error: ApiError) -> tuple[int, str]:
        if error.reason in ("Forbidden", "NotFound"):  # from the API server; the scheduler gives no reason
            text = f"the scheduler cannot be reached: {error}; {_ASK_FOR_ACCESS}"
            raise NoAccessError(printable(text)) from None
        if error.reason == "Connection" and error.sent:  # the replica ended while it answered
            return 502, error.message
        if not error.status:
            raise error
        if error.message.encode().startswith(_NO_ENDPOINTS):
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
                text = f"you may not ask a scheduler in namespace {self._home}: {error}"
                raise NoAccessError(printable(f"{text}; if it runs there, {_ASK_FOR_ACCESS}")) from None
        return str(issued["status"]["token"])
