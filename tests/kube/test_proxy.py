"""Proxies are chosen by Go's rules, also by the commands that ask the scheduler."""

import asyncio
import os

import pytest

from tests.kube.fake import FakeServer
from tests.support.cli.asking import ask
from vcsched.kube.http.login import Login
from vcsched.kube.proxy import proxy_for


@pytest.mark.parametrize(
    ("no_proxy", "host", "is_direct"),
    [
        ("", "api.test", False),
        ("", "localhost:6443", True),
        ("", "127.8.0.1", True),
        ("", "[::1]:6443", True),
        ("*", "api.test", True),
        ("a.test, API.test", "api.test", True),
        ("test", "api.test", True),
        ("pi.test", "api.test", False),
        (".api.test", "api.test", False),
        (".test", "api.test", True),
        ("*.test", "api.test", True),
        ("api.test:443", "api.test", True),
        ("api.test:443", "api.test:6443", False),
        ("192.0.2.0/24", "192.0.2.1", True),
        ("192.0.2.0/24", "198.51.100.1", False),
        ("192.0.2.1:6443", "192.0.2.1:6443", True),
        ("2.1", "192.0.2.1", False),
        ("2001:db8::/32", "[2001:db8::1]", True),
        ("2001:db8::1", "[2001:db8::1]", True),
        ("[2001:db8::1]:1", "[2001:db8::1]", False),
        ("nonsense/99,,:", "api.test", False),
    ],
)
def test_no_proxy_is_read_as_go_does(no_proxy: str, host: str, is_direct: bool) -> None:
    environment = {"HTTPS_PROXY": "proxy.test:3128", "https_proxy": "ignored", "no_proxy": no_proxy}
    assert proxy_for(f"https://{host}", environment) == (None if is_direct else "http://proxy.test:3128")


def test_only_the_variable_of_the_scheme_counts() -> None:
    assert proxy_for("https://api.test", {"HTTP_PROXY": "proxy.test", "ALL_PROXY": "proxy.test"}) is None


def test_the_login_of_both_stacks_follows_no_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "http://proxy.test")
    monkeypatch.setenv("NO_PROXY", "192.0.2.0/24")
    assert Login.load(master="https://192.0.2.1").proxy is None
    assert Login.load(master="https://api.test").proxy == "http://proxy.test"


async def test_a_command_sends_its_token_for_loopback_to_no_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    async with FakeServer() as daemon, FakeServer() as proxy:
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            monkeypatch.delenv(name)
        monkeypatch.setenv("http_proxy", proxy.url)

        await asyncio.to_thread(ask, daemon.url, "secret", "/version", {})
        assert (len(daemon.requests), len(proxy.requests)) == (1, 0)

        await asyncio.to_thread(ask, "scheduler.test:11251", "", "/version", {})
        assert (len(daemon.requests), len(proxy.requests)) == (1, 1)
