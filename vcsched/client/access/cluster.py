"""The API server of the user's kubeconfig, for commands that send a few requests one after the other."""

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from typing import Any

from vcsched.client.access.connection import current
from vcsched.client.access.loops import Runner, new_runner
from vcsched.client.errors import AccessError, Error, InvalidError, UnavailableError
from vcsched.kube.http import kubeconfig
from vcsched.kube.http.client import JSON, MERGE_PATCH, Client
from vcsched.kube.http.errors import ApiError, LoginError
from vcsched.kube.http.login import Login
from vcsched.kube.http.paging import pages
from vcsched.kube.printable import printable


class Cluster:
    """A synchronous connection to the API server. Its requests raise `ApiError`."""

    def __init__(self, login: Login, runner: Runner) -> None:
        self.client = Client(login)
        self.run = runner.run

    def request(self, method: str, path: str, body: Any = None, query: Mapping[str, str] | None = None) -> Any:
        """Send JSON and return the decoded answer. A PATCH is a merge patch."""
        return self.run(self._send(method, path, body, query))

    def first(self, path: str, test: Callable[[Any], bool], **query: str) -> Any:
        """Return the first object of a list that passes `test`, or None. No further page is read."""

        async def search() -> Any:
            async for page in pages(partial(self._send, "GET", path, None), **query):
                if found := next(filter(test, page["items"] or ()), None):
                    return found
            return None

        return self.run(search())

    def find(self, path: str) -> Any:
        """Return an object, or None if it or its kind does not exist."""
        try:
            return self.request("GET", path)
        except ApiError as error:
            if error.status != 404:
                raise
        return None

    def may(self, **attributes: str) -> bool:
        """Return whether the user has a right, given as the `resourceAttributes` of an access review."""
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
        path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
        answer = self.request("POST", path, review | {"spec": {"resourceAttributes": attributes}})
        return bool(answer["status"]["allowed"])

    async def _send(self, method: str, path: str, body: Any, query: Mapping[str, str] | None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        kind = MERGE_PATCH if method == "PATCH" else JSON
        raw = await self.client.request(method, path, data, kind, dict(query or {}))
        try:
            return json.loads(raw)
        except ValueError:
            raise ApiError(0, "Unreadable", f"{self.client.login.server} does not answer as an API server") from None


def log_in() -> Login:
    """Return the API server's address and credentials, as chosen by `--kubeconfig`, `--context` and `--as`.

    Raises `LoginError`.
    """
    given = current()
    if not given.as_user and (given.as_uid or given.as_groups):
        raise InvalidError("--as-group and --as-uid need a user in --as")
    login = Login.load(given.kubeconfig or kubeconfig.default_paths(), context=given.context)
    return login.impersonating(given.as_user, given.as_uid, given.as_groups) if given.as_user else login


@contextmanager
def connected(login: Login | None = None, *, otherwise: type[Error] = Error) -> Iterator[Cluster]:
    """Yield a connection to the API server.

    A `LoginError` or `ApiError` in the `with` block becomes the `Error` for its cause, or `otherwise` if none fits.
    """
    try:
        with new_runner() as runner:
            cluster = Cluster(login or log_in(), runner)
            runner.run(cluster.client.open())
            try:
                yield cluster
            finally:
                runner.run(cluster.client.close())
    except LoginError as error:
        raise AccessError(printable(f"{error}; check --kubeconfig and --context")) from None
    except ApiError as error:
        raise (_class_of(error) or otherwise)(printable(error.message)) from None


def _class_of(error: ApiError) -> type[Error] | None:
    if error.status in (400, 422):
        return InvalidError
    if error.status == 401 or error.forbidden_by_role:
        return AccessError
    return UnavailableError if error.worth_a_retry and error.status != 409 else None
