"""The client of metrics sources and extenders chooses proxies and trusts authorities as the other clients do."""

import asyncio
import json
import os

import pytest

from tests.support.secure import OTHER, ROOT, echoing
from tests.support.stub_server import serving
from vcsched.kube.http.plain import AnswerError, PlainClient, TransportError


@pytest.fixture(autouse=True)
def _no_proxy_of_the_machine(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)


def post(url):
    return json.loads(PlainClient(30, 1 << 20).post(url, b"{}"))


async def test_a_private_authority_is_trusted_if_ssl_cert_file_has_it(tmp_path, monkeypatch):
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca"))
    async with echoing(tmp_path) as echo:
        url = f"{echo.cluster['server']}/query"
        (tmp_path / "ca").write_text(OTHER.pem)
        with pytest.raises(TransportError, match="certificate"):
            await asyncio.to_thread(post, url)

        (tmp_path / "ca").write_text(ROOT.pem)
        assert (await asyncio.to_thread(post, url))["path"] == "/query"


@pytest.mark.parametrize("variable", ["HTTP_PROXY", "http_proxy"])
def test_a_proxy_is_used_except_for_loopback_and_its_errors_name_the_way_out(variable, monkeypatch):
    with serving(lambda *_: "direct") as server, serving(lambda *_: (502, {})) as proxy:
        monkeypatch.setenv(variable, proxy)

        assert post(server) == "direct"
        with pytest.raises(AnswerError, match=r"status 502 .*NO_PROXY"):
            post("http://metrics.test")
