"""Blocking HTTP requests to servers other than the API server: sources of metrics, and extenders.

libcurl limits the time of a whole request, however slowly the answer arrives, and releases the interpreter meanwhile.
Redirects are not followed.
"""

from __future__ import annotations

import pycurl


class TransportError(Exception):
    """The server could not be reached, or did not answer in time."""


class AnswerError(Exception):
    """The server answered, but not with what was asked for."""


class PlainClient:
    """One connection, for one thread. A `timeout_s` of 0 is no limit."""

    def __init__(self, timeout_s: float, most_bytes: int, *, verifies: bool = True, user: str = "", password: str = ""):
        self._most_bytes = most_bytes
        curl = self._curl = pycurl.Curl()
        curl.setopt(pycurl.NOSIGNAL, 1)
        curl.setopt(pycurl.PROTOCOLS, pycurl.PROTO_HTTP | pycurl.PROTO_HTTPS)
        curl.setopt(pycurl.TIMEOUT_MS, max(1, int(min(timeout_s, 86400) * 1000)) if timeout_s else 0)
        curl.setopt(pycurl.USERAGENT, "vcsched")
        if not verifies:
            curl.setopt(pycurl.SSL_VERIFYPEER, 0)
            curl.setopt(pycurl.SSL_VERIFYHOST, 0)
        if user:
            curl.setopt(pycurl.USERNAME, user.encode())
            curl.setopt(pycurl.PASSWORD, password.encode())

    def post(self, url: str, body: bytes, content_type: str = "application/json") -> bytes:
        """Return the body of an answer with status 200. Raises `TransportError` or `AnswerError`."""
        curl, answer = self._curl, bytearray()

        def take(data: bytes) -> int:
            answer.extend(data)
            return len(data) if len(answer) <= self._most_bytes else 0

        try:
            curl.setopt(pycurl.URL, url.encode())
            curl.setopt(pycurl.POSTFIELDS, body)
            curl.setopt(pycurl.HTTPHEADER, [f"Content-Type: {content_type}", "Expect:"])
            curl.setopt(pycurl.WRITEFUNCTION, take)
            curl.perform()
        except (pycurl.error, ValueError) as error:
            if len(answer) > self._most_bytes:
                raise AnswerError(f"the answer is longer than {self._most_bytes >> 20} MiB") from None
            raise TransportError(str(error.args[-1])) from None
        finally:
            curl.unsetopt(pycurl.WRITEFUNCTION)
        if (status := curl.getinfo(pycurl.RESPONSE_CODE)) != 200:
            raise AnswerError(f"status {status}")
        return bytes(answer)


def unreadable(answer: bytes, error: Exception) -> AnswerError:
    """Return the error for an answer that cannot be decoded."""
    return AnswerError("the answer is HTML, not JSON" if answer.lstrip()[:1] == b"<" else f"unexpected answer: {error}")


def without_login(url: str) -> str:
    """Return a URL without its user name and password, for messages."""
    scheme, separator, rest = url.partition("://")
    host, slash, path = rest.partition("/")
    return f"{scheme}{separator}{host.rpartition('@')[2]}{slash}{path}"
