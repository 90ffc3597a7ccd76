"""The web page for a user of one namespace."""

import threading
import urllib.error
import urllib.request

import pytest

from tests.cli.issued_token import ISSUED
from tests.support.cli.stage import serve  # noqa: F401
from vcsched.cli.common.page_proxy import PageProxy
from vcsched.client.access.service_proxy import ServiceProxy
from vcsched.kube import keys
from vcsched.kube.http.login import Login
from vcsched.simulator.cluster import kubeconfig


def test_only_the_page_s_own_requests_are_sent_with_the_user_s_token(serve, tmp_path):  # noqa: F811
    def get(path, **headers):
        return urllib.request.urlopen(
            urllib.request.Request(f"http://127.0.0.1:{proxy.server_port}{path}", None, headers)
        )

    api_server = serve(lambda request: (200, f"{request.path} {request.headers[keys.TOKEN_HEADER]}".encode()))
    (config := tmp_path / "config").write_text(kubeconfig(api_server))
    send = ServiceProxy(Login.load(str(config)), "home", ISSUED).send
    with PageProxy(("127.0.0.1", 0), send, "team") as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()

        sent = get("/api/jobs?a=b").read().decode()
        assert sent == f"/api/v1/namespaces/home/services/https:vcsched-tls:https/proxy/api/jobs?a=b&own=team {ISSUED}"
        assert "javascript" in get("/js/app.js").headers["Content-Type"]
        for path, headers in ("/../x", {}), ("/", {"Host": "a.invalid"}), ("/api/jobs", {"Origin": "http://a.invalid"}):
            with pytest.raises(urllib.error.HTTPError):
                get(path, **headers)
        proxy.shutdown()
