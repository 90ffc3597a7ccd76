"""The certificate of the TLS ports, and the guard of their metrics."""

import ssl
import urllib.request
from contextlib import closing
from http.client import HTTPSConnection
from types import SimpleNamespace

import pytest

from tests.support.certificates import UNVERIFIED, Authority
from tests.support.stub_server import serving
from vcsched.kube import serving as guards
from vcsched.kube.http.errors import ApiError
from vcsched.kube.serving import Scrapers, tls_context


def served_certificate(url):
    with closing(HTTPSConnection(url.removeprefix("https://"), context=UNVERIFIED)) as connection:
        connection.request("GET", "/")
        certificate = connection.sock.getpeercert(binary_form=True)
        connection.getresponse().read()
    return ssl.DER_cert_to_PEM_cert(certificate)


def test_a_rotated_certificate_is_served_at_once_and_a_broken_one_is_not(tmp_path):
    authority = Authority()
    certificate, key = authority.issue("CN=first", tmp_path)
    with serving(lambda *_: {}, tls_context(str(tmp_path))) as url:
        assert served_certificate(url) == certificate.read_text()

        authority.issue("CN=second", tmp_path)
        assert served_certificate(url) == (second := certificate.read_text())

        authority.issue("CN=third", tmp_path)[1].write_text("no key")
        assert served_certificate(url) == second
        key.unlink()
        assert served_certificate(url) == second


def test_a_folder_without_a_usable_certificate_is_named(tmp_path):
    Authority().issue("CN=first", tmp_path)[1].write_text("no key")

    for folder in tmp_path, tmp_path / "absent":
        with pytest.raises(OSError, match=str(folder)):
            tls_context(str(folder))


def test_without_a_folder_a_self_signed_certificate_is_served():
    with serving(lambda *_: b"ok", tls_context("")) as url:
        trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        trust.load_verify_locations(cadata=served_certificate(url))

        assert urllib.request.urlopen(url.replace("127.0.0.1", "localhost"), context=trust).read() == b"ok"


async def test_a_scraper_is_reviewed_each_minute_and_outlasts_an_outage_of_the_api_server(monkeypatch):
    async def may_scrape(_):
        if answer is None:
            raise ApiError(0, "Connection", "refused")
        return answer

    statuses, scrapers = [], Scrapers(may_scrape)
    steps = (0, None), (1, True), (30, False), (90, None), (100, False), (110, None), (120, True), (4000, None)
    for at_s, answer in steps:  # noqa: B007
        monkeypatch.setattr(guards, "time", SimpleNamespace(monotonic=lambda at_s=at_s: at_s))
        statuses.append((await scrapers.refusal("token") or ("", 200))[1])

    assert statuses == [503, 200, 200, 200, 403, 503, 200, 503]
