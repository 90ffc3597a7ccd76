"""Login: refusals in one line, and credentials that expire and rotate. `test_as_kubectl` has the kubeconfigs."""

import asyncio
import base64
from pathlib import Path
from typing import Any

import pytest

from tests.kube.stage import until
from tests.support.secure import (
    ALICE,
    BOB,
    ROOT,
    by_request,
    by_watch,
    certificate_of,
    client_of,
    echoing,
    issue,
    kubeconfig,
    plugin,
)
from tests.support.stub_server import serving
from vcsched.kube.http import login as login_module
from vcsched.kube.http.errors import ApiError, LoginError
from vcsched.kube.http.login import Login
from vcsched.kube.serving import tls_context

SERVER = {"server": "https://api.test"}


def test_master_overrides_the_server(tmp_path: Path) -> None:
    login = Login.load(kubeconfig(tmp_path / "config", SERVER, {"token": "secret"}), "https://other.test:1/prefix/")
    assert (login.server, login.header) == ("https://other.test:1/prefix", "Bearer secret")
    assert "secret" not in repr(login)
    assert Login.load(master="http://bare.test:1").server == "http://bare.test:1"


def test_a_missing_kubeconfig_is_one_clear_error(tmp_path: Path) -> None:
    with pytest.raises(LoginError, match=r"cannot log in with .*nowhere: there is no such file"):
        Login.load(str(tmp_path / "nowhere"))


@pytest.mark.parametrize("text", ["a: b: c", "- a\n- b", "a", "", "current-context: c\ncontexts: 3", "[" * 5000])
def test_a_file_that_is_no_kubeconfig_is_one_clear_line(tmp_path: Path, text: str) -> None:
    (tmp_path / "file").write_text(text)
    with pytest.raises(LoginError, match=r"cannot log in with .*file: [^\n]+$"):
        Login.load(str(tmp_path / "file"))


@pytest.mark.parametrize(
    ("cluster", "user", "text"),
    [
        ({"proxy-url": "socks5://a:secret@proxy.test:1"}, {}, "the proxy socks5://proxy.test is not supported"),
        ({"server": "https://api.test:port"}, {}, "the server is not a URL"),
        ({"certificate-authority-data": "YQ=="}, {}, "the certificate authority cannot be used"),
        ({}, {"token": "secret\nHost: other"}, "the token contains a line break"),
        ({}, {"token": ["secret"]}, "Expected `str`"),
        ({}, plugin("{}", command="./nowhere", installHint="Install\nit"), "cannot be run: No such .* Install it"),
        ({}, plugin("{}"), "neither a token nor a certificate"),
        ({}, {"auth-provider": {"name": "unknown"}}, "use an exec plugin"),
    ],
)
def test_what_cannot_be_used_is_refused_in_one_line(tmp_path: Path, cluster: Any, user: Any, text: str) -> None:
    with pytest.raises(LoginError, match=text) as refused:
        Login.load(kubeconfig(tmp_path / "config", {**SERVER, **cluster}, user))
    assert "\n" not in str(refused.value)
    assert "secret" not in str(refused.value).replace(str(tmp_path), "")


def test_an_oidc_provider_gives_its_token(tmp_path: Path) -> None:
    token = "e30." + base64.urlsafe_b64encode(b'{"exp": 99999999999}').decode().rstrip("=") + ".c2ln"
    user = {"auth-provider": {"name": "oidc", "config": {"id-token": token}}}
    assert Login.load(kubeconfig(tmp_path / "config", SERVER, user)).header == f"Bearer {token}"


@pytest.mark.slow
def test_an_expired_oidc_token_is_refreshed_only_at_a_trusted_issuer(tmp_path, monkeypatch):
    asked = []

    def issuer(path, *_):
        asked.append(path)
        return {"token_endpoint": f"{url}/token", "id_token": "new", "access_token": "a", "refresh_token": "next"}

    own = issue("issuer", hosts=("127.0.0.1",))
    (tmp_path / "tls.crt").write_text(own.pem)
    (tmp_path / "tls.key").write_text(own.key_pem)
    monkeypatch.setenv("SSL_CERT_FILE", str(trusted := tmp_path / "trusted"))
    with serving(issuer, tls_context(str(tmp_path))) as url:
        expired = "e30." + base64.urlsafe_b64encode(b'{"exp": 1000}').decode().rstrip("=") + ".c2ln"
        settings = {"id-token": expired, "idp-issuer-url": url, "refresh-token": "secret"}
        user = {"auth-provider": {"name": "oidc", "config": settings | {"client-id": "a", "client-secret": "b"}}}
        config = kubeconfig(tmp_path / "config", SERVER, user)

        trusted.write_text(ROOT.pem)
        with pytest.raises(LoginError, match="certificate"):
            Login.load(config)
        assert asked == []

        trusted.write_text(own.pem)
        assert Login.load(config).header == "Bearer new"


def test_outside_a_cluster_the_error_says_what_to_give(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    with pytest.raises(LoginError, match="give --kubeconfig or --master"):
        Login.load()


async def test_in_a_cluster_the_rotating_token_is_followed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "token").write_text("first\n")
    (tmp_path / "ca.crt").write_text(ROOT.pem)
    monkeypatch.setattr(login_module, "SERVICE_ACCOUNT", tmp_path)
    monkeypatch.setattr(login_module, "REFRESH_S", 0.01)
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "2001:db8::1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")
    login = Login.load()
    assert (login.server, login.header) == ("https://[2001:db8::1]:443", "Bearer first")

    (tmp_path / "token").write_text("second\n")
    refreshing = asyncio.create_task(login.keep_fresh())
    await until(lambda: login.header == "Bearer second")
    refreshing.cancel()


@pytest.mark.parametrize("in_files", [True, False])
async def test_both_stacks_reconnect_with_a_rotated_certificate(tmp_path: Path, in_files: bool) -> None:
    async with echoing(tmp_path) as echo:

        def write(who: Any) -> str:
            (tmp_path / "both.pem").write_text(who.pem + who.key_pem)
            user = {"client-certificate": "both.pem", "client-key": "both.pem"} if in_files else certificate_of(who)
            return kubeconfig(tmp_path / "config", echo.cluster, user)

        async with client_of(write(ALICE)) as client:
            assert [(await by(client))["certificate"] for by in (by_request, by_watch)] == ["alice", "alice"]
            write(BOB)
            echo.revoked.add("alice")
            assert [(await by(client))["certificate"] for by in (by_request, by_watch)] == ["bob", "bob"]


@pytest.mark.slow
async def test_a_failed_plugin_leaves_the_old_token_and_is_run_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(login_module, "RETRY_S", 0.0)
    token = tmp_path / "token"
    token.write_text("first")
    user = plugin(f"dict(token=open({str(token)!r}).read())")
    async with echoing(tmp_path) as echo, client_of(kubeconfig(tmp_path / "config", echo.cluster, user)) as client:
        token.unlink()
        echo.revoked.add("Bearer first")
        with pytest.raises(ApiError, match=r"exec plugin .* ended with status 1"):
            await by_request(client)
        assert client.login.header == "Bearer first"

        token.write_text("second")
        assert (await by_request(client))["token"] == "Bearer second"


@pytest.mark.parametrize("name", ["c", "another"])
async def test_a_changed_kubeconfig_never_leads_to_another_cluster(tmp_path: Path, name: str) -> None:
    config = tmp_path / "config"
    async with echoing(tmp_path) as echo, client_of(kubeconfig(config, echo.cluster, {"token": "ours"})) as client:
        kubeconfig(config, {"server": f"https://127.0.0.1:{echo.ports['plain']}"}, {"token": "theirs"}, name)
        echo.revoked.add("Bearer ours")

        with pytest.raises(ApiError) as refused:
            await by_request(client)

        assert refused.value.status == 401
        assert (client.login.server, client.login.header) == (echo.cluster["server"], "Bearer ours")


async def test_a_rotated_ca_file_reaches_both_stacks_and_a_broken_one_changes_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(login_module, "REFRESH_S", 0.01)
    (ca := tmp_path / "ca").write_text(issue("old", ca=True).pem)
    async with echoing(tmp_path) as echo:
        cluster = {"server": echo.cluster["server"], "certificate-authority": str(ca)}
        async with client_of(kubeconfig(tmp_path / "config", cluster, {"token": "t"})) as client:
            for ask in (by_request, by_watch):
                with pytest.raises(ApiError):
                    await ask(client)
            refreshing = asyncio.create_task(client.login.keep_fresh())

            ca.write_text(ROOT.pem)
            await until(lambda: client.login.authority == ROOT.pem.encode())
            caplog.clear()
            ca.write_text("half a file")
            await until(lambda: "the old CA stays" in caplog.text)

            assert [(await ask(client))["token"] for ask in (by_request, by_watch)] == ["Bearer t"] * 2
            refreshing.cancel()
