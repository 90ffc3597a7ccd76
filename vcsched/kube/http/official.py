"""A client of the official `kubernetes` package, for the concurrent port-forwards of `vcsched ui`.

Context and proxy are chosen by our rules, which are kubectl's, and not by the package's own.
"""

import base64
import os
from typing import Any
from urllib.parse import unquote, urlsplit

import msgspec
from kubernetes import client, config

from vcsched.kube.http import kubeconfig
from vcsched.kube.http.errors import LoginError
from vcsched.kube.http.login import Login


def api_client(paths: str = "", context: str = "") -> client.ApiClient:
    """Return a client for a kubeconfig, by default kubectl's. Raises `LoginError`."""
    paths = paths or kubeconfig.default_paths()
    login, chosen = Login.load(paths, context=context), kubeconfig.select(paths, context)
    if login.impersonation:  # the package sends no such header when it opens a WebSocket
        raise LoginError(f'context "{chosen.context}" uses `as`, which this port-forward cannot; use kubectl\'s')
    only = {
        "current-context": "only",
        "contexts": [{"name": "only", "context": {"cluster": "only", "user": "only"}}],
        "clusters": [{"name": "only", "cluster": {**_fields(chosen.cluster), "server": login.server}}],
        "users": [{"name": "only", "user": _fields(chosen.user) if login.server.startswith("https") else {}}],
    }
    made = client.Configuration()
    load: Any = config.load_kube_config_from_dict
    load(only, client_configuration=made, persist_config=False)
    made.proxy, made.no_proxy = login.proxy, None
    if login.proxy is None:  # or the WebSocket library would choose one from the environment
        others = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
        os.environ["no_proxy"] = ",".join(filter(None, (others, urlsplit(login.server).hostname)))
    elif (proxy := urlsplit(login.proxy)).username:
        secret = base64.b64encode(unquote(f"{proxy.username}:{proxy.password or ''}").encode()).decode()
        made.proxy_headers = {"proxy-authorization": f"Basic {secret}"}
    return client.ApiClient(made)


def _fields(entry: msgspec.Struct) -> dict[str, Any]:
    """Return the fields that are set, as a kubeconfig spells them."""
    return {key: value for key, value in msgspec.json.decode(msgspec.json.encode(entry)).items() if value}
