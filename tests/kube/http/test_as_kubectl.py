"""One table of kubeconfigs: the server sees the same caller from both HTTP stacks as from kubectl, or from none."""

import asyncio
import json
import os
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from tests.support import secure
from tests.support.programs import program
from tests.support.secure import ALICE, MIDDLE, OTHER, ROOT, certificate_of, data, kubeconfig, plugin
from vcsched.kube.http.errors import ApiError, LoginError

CA, PROXY, NAMED = "certificate-authority-data", "http://127.0.0.1:<proxy>", "https://api.test:<tls>"
TOKEN, KEY = {"token": "secret"}, ALICE.key_pem
INFO = "json.loads(os.environ['KUBERNETES_EXEC_INFO'])['spec']"


class Case(NamedTuple):
    """`<tls>` and the like stand for ports. `sees` is part of what the server sees, None for a refusal."""

    sees: dict[str, Any] | None
    cluster: dict[str, Any] = {}  # noqa: RUF012
    user: dict[str, Any] = TOKEN
    env: dict[str, str] = {}  # noqa: RUF012
    files: tuple[str, ...] = ("config",)


WORKS = {"token": "Bearer secret", "proxy": None}
CASES = {
    "token": Case(WORKS),
    "token file": Case({"token": "Bearer from-file"}, user={"tokenFile": "token"}),
    "token and token file": Case({"token": "Bearer from-file"}, user={**TOKEN, "tokenFile": "token"}),
    "missing token file": Case(None, user={"tokenFile": "nowhere"}),
    "password": Case({"token": "Basic YTpi"}, user={"username": "a", "password": "b"}),
    "token and password": Case(None, user={**TOKEN, "username": "a", "password": "b"}),
    "certificate data": Case({"certificate": "alice", "token": ""}, user=certificate_of(ALICE)),
    "certificate files": Case({"certificate": "alice"}, user={"client-certificate": "crt", "client-key": "key"}),
    "certificate without key": Case(None, user={"client-certificate": "crt"}),
    "exec token": Case(WORKS, user=plugin("dict(token=os.environ['T'])", env=[{"name": "T", "value": "secret"}])),
    "exec certificate": Case(
        {"certificate": "alice"}, user=plugin(f"dict(clientCertificateData={ALICE.pem!r}, clientKeyData={KEY!r})")
    ),
    "exec with cluster info": Case(
        {"token": "Bearer https"}, user=plugin(f"dict(token={INFO}['cluster']['server'][:5])", provideClusterInfo=True)
    ),
    "exec fails": Case(None, user=plugin("1 / 0")),
    "exec beside a token": Case(WORKS, user={**TOKEN, **plugin("1 / 0")}),
    "as": Case(
        {"as": ["impersonate-extra-a%2fb=c", *(f"impersonate-{x}" for x in ("group=g", "group=h", "uid=7", "user=u"))]},
        user={**TOKEN, "as": "u", "as-uid": "7", "as-groups": ["g", "h"], "as-user-extra": {"a/b": ["c"]}},
    ),
    "as-groups alone": Case(None, user={**TOKEN, "as-groups": ["g"]}),
    "CA file": Case(WORKS, {CA: None, "certificate-authority": "ca"}),
    "intermediate CA": Case(WORKS, {CA: data(MIDDLE.pem)}),
    "CA among others": Case(WORKS, {CA: data(f"{OTHER.pem}# Zürich\n{ROOT.pem}")}),
    "wrong CA": Case(None, {CA: data(OTHER.pem)}),
    "system CA": Case(WORKS, {CA: None}, env={"SSL_CERT_FILE": "<folder>/ca"}),
    "system CA does not add to the cluster's": Case(None, {CA: data(OTHER.pem)}, env={"SSL_CERT_FILE": "<folder>/ca"}),
    "no CA": Case(None, {CA: None}),
    "insecure": Case(WORKS, {CA: None, "insecure-skip-tls-verify": True}),
    "insecure with CA": Case(None, {"insecure-skip-tls-verify": True}),
    "server name": Case(WORKS, {"tls-server-name": "api.test"}),
    "wrong server name": Case(None, {"tls-server-name": "other.test"}),
    "IPv6 with server name": Case(WORKS, {"server": "https://[::1]:<six>", "tls-server-name": "api.test"}),
    "plain HTTP gets no token": Case({"token": ""}, {"server": "http://127.0.0.1:<plain>", CA: None}),
    "proxy-url": Case({"proxy": "127.0.0.1:<tls>"}, {"proxy-url": PROXY}, env={"NO_PROXY": "*", "no_proxy": "*"}),
    "proxy with password": Case({"proxy": "127.0.0.1:<tls> YTpi"}, {"proxy-url": PROXY.replace("//", "//a:b@")}),
    "proxy with server name": Case({"proxy": "127.0.0.1:<tls>"}, {"proxy-url": PROXY, "tls-server-name": "api.test"}),
    "https proxy": Case({"proxy": "127.0.0.1:<tls>"}, {"proxy-url": "https://127.0.0.1:<tls_proxy>"}),
    "HTTPS_PROXY": Case({"proxy": "api.test:<tls>"}, {"server": NAMED}, env={"HTTPS_PROXY": PROXY}),
    "HTTPS_PROXY and loopback": Case(WORKS, env={"HTTPS_PROXY": PROXY, "https_proxy": PROXY, "ALL_PROXY": PROXY}),
    "NO_PROXY of another host": Case(
        {"proxy": "api.test:<tls>"}, {"server": NAMED}, env={"https_proxy": PROXY, "NO_PROXY": ".api.test,pi.test"}
    ),
    "first current-context": Case(WORKS, files=("nowhere", "config", "second")),
    "first current-context, reversed": Case({"token": "Bearer second"}, files=("second", "config")),
}  # fmt: skip


async def by_kubectl(paths: str, folder: Path) -> Any:
    command = (program("kubectl"), "get", "--raw", "/who")
    env, pipe = {**os.environ, "KUBECONFIG": paths, "HOME": str(folder)}, asyncio.subprocess.PIPE
    process = await asyncio.create_subprocess_exec(*command, env=env, stdin=pipe, stdout=pipe, stderr=pipe)
    out, _ = await process.communicate(b"")
    return None if process.returncode else json.loads(out)


async def by_us(paths: str, stack: Any, refusal: type[Exception] = ApiError) -> Any:
    try:
        async with secure.client_of(paths) as client:
            return await stack(client)
    except refusal, LoginError:
        return None


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
async def test_both_stacks_connect_as_kubectl_does(name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for file, content in {"token": "from-file\n", "ca": ROOT.pem, "crt": ALICE.pem, "key": ALICE.key_pem}.items():
        (tmp_path / file).write_text(content)
    async with secure.echoing(tmp_path) as echo:
        text = json.dumps(CASES[name])
        for key, value in {**echo.ports, "folder": tmp_path}.items():
            text = text.replace(f"<{key}>", str(value))
        if "<six>" in text:
            pytest.skip("this machine has no IPv6")
        case = Case(*json.loads(text))
        for key in [key for key in os.environ if key.lower().endswith("_proxy")]:
            monkeypatch.delenv(key)
        for key, value in case.env.items():
            monkeypatch.setenv(key, value)
        kubeconfig(tmp_path / "config", {**echo.cluster, **case.cluster}, case.user)
        kubeconfig(tmp_path / "second", echo.cluster, {"token": "second"}, name="second")
        paths = os.pathsep.join(str(tmp_path / file) for file in case.files)

        seen = await by_us(paths, secure.by_request)

        assert (seen and {key: seen[key] for key in case.sees or seen}) == case.sees
        assert await by_us(paths, secure.by_watch) == seen
        assert await by_us(paths, secure.by_port_forward, OSError) == (None if name == "https proxy" else seen)
        assert await by_kubectl(paths, tmp_path) == seen
