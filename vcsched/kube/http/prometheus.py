"""Instant queries to Prometheus. A user name and a password are given in its address."""

from collections.abc import Mapping
from urllib.parse import urlencode

from vcsched.kube.http.plain import PlainClient, StatusError

_POST_REFUSED = (403, 405, 501)  # statuses after which Prometheus' own client tries GET


def query(client: PlainClient, address: str, parameters: Mapping[str, str]) -> bytes:
    """Return the answer of `/api/v1/query`. Raises `TransportError` or `AnswerError`."""
    url, form = f"{address.rstrip('/')}/api/v1/query", urlencode(parameters)
    try:
        return client.post(url, form.encode(), "application/x-www-form-urlencoded")
    except StatusError as error:
        if error.status not in _POST_REFUSED:
            raise
    return client.get(f"{url}?{form}")
