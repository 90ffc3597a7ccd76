"""Blocking HTTP requests to servers other than the API server: sources of metrics, and extenders.

libcurl limits the time of a whole request, however slowly the answer arrives, and releases the interpreter meanwhile.
Proxies and the system's authorities are chosen as for the API server. Redirects are not followed.
"""

import pycurl

from vcsched.kube.http.curl_options import set_proxy, set_trust
from vcsched.kube.proxy import proxy_for


class TransportError(Exception):
    """The server could not be reached, or did not answer in time."""


class AnswerError(Exception):
    """The server answered, but not with what was asked for."""


class StatusError(AnswerError):
    """The status of the answer is not 200."""

    def __init__(self, status: int, route: str) -> None:
        super().__init__(f"status {status}{route}")
        self.status = status


class PlainClient:
    """One connection, for one thread. A `timeout_s` of 0 is no limit."""

    def __init__(self, timeout_s: float, most_bytes: int, *, verifies: bool = True, user: str = "", password: str = ""):
        self._most_bytes = most_bytes
        curl = self._curl = pycurl.Curl()
        curl.setopt(pycurl.NOSIGNAL, 1)
        curl.setopt(pycurl.PROTOCOLS, pycurl.PROTO_HTTP | pycurl.PROTO_HTTPS)
        curl.setopt(pycurl.TIMEOUT_MS, max(1, int(min(timeout_s, 86400) * 1000)) if timeout_s else 0)
        curl.setopt(pycurl.USERAGENT, "vcsched")
        set_trust(curl, verifies)
        if user:
            curl.setopt(pycurl.USERNAME, user.encode())
            curl.setopt(pycurl.PASSWORD, password.encode())

    def post(self, url: str, body: bytes, content_type: str = "application/json") -> bytes:
        """Return the body of an answer with status 200. Raises `TransportError` or `AnswerError`."""
        self._curl.setopt(pycurl.POSTFIELDS, body)
        return self._send(url, [f"Content-Type: {content_type}", "Expect:"])

    def get(self, url: str) -> bytes:
        """Return the body of the answer to a GET request. Raises as `post` does."""
        self._curl.setopt(pycurl.HTTPGET, 1)
        return self._send(url, ["Accept: application/json"])

    def _send(self, url: str, headers: list[str]) -> bytes:
        curl, answer, proxy = self._curl, bytearray(), None

        def take(data: bytes) -> int:
            answer.extend(data)
            return len(data) if len(answer) <= self._most_bytes else 0

        try:
            proxy = proxy_for(url)
            set_proxy(curl, proxy)
            curl.setopt(pycurl.URL, url.encode())
            curl.setopt(pycurl.HTTPHEADER, headers)
            curl.setopt(pycurl.WRITEFUNCTION, take)
            curl.perform()
        except (pycurl.error, ValueError) as error:
            if len(answer) > self._most_bytes:
                raise AnswerError(f"the answer is longer than {self._most_bytes >> 20} MiB") from None
            raise TransportError(f"{error.args[-1]}{_through(proxy)}") from None
        finally:
            curl.unsetopt(pycurl.WRITEFUNCTION)
        if (status := curl.getinfo(pycurl.RESPONSE_CODE)) != 200:
            raise StatusError(status, _through(proxy))
        return bytes(answer)


def _through(proxy: str | None) -> str:
    return " (through a proxy; NO_PROXY lists the hosts to reach directly)" if proxy else ""


def unreadable(answer: bytes, error: Exception) -> AnswerError:
    """Return the error for an answer that cannot be decoded."""
    return AnswerError("the answer is HTML, not JSON" if answer.lstrip()[:1] == b"<" else f"unexpected answer: {error}")


def without_login(url: str) -> str:
    """Return a URL without its user name and password, for messages."""
    scheme, separator, rest = url.partition("://")
    host, slash, path = rest.partition("/")
    return f"{scheme}{separator}{host.rpartition('@')[2]}{slash}{path}"
