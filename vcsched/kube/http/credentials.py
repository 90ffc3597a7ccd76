"""Obtains the credential of a kubeconfig user: a token, a password or a client certificate, static or from a plugin.

These functions block on files and subprocesses, so do not call them on the event loop. They log nothing.
"""

import base64
import copy
import math
import os
import ssl
import subprocess
import sys
import time
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

import msgspec

from vcsched.kube.http.errors import LoginError
from vcsched.kube.http.kubeconfig import Cluster, Exec, User, read_bytes
from vcsched.kube.keys import EXEC_EXTENSION

PLUGIN_S = 60.0
"""How long an exec plugin may run."""


@dataclass(frozen=True)
class Credential:
    """A credential for the API server.

    - `header`: the value of the Authorization header.
    - `certificate`, `key`: the client certificate and its key, as PEM.
    - `files`: the paths of the certificate and the key, if both came from files.
    - `good_until`: the unix time after which the credential must be fetched again. It is 0 for a credential that is
      cheap to fetch, such as a token file.
    """

    header: str = field(default="", repr=False)
    certificate: bytes = field(default=b"", repr=False)
    key: bytes = field(default=b"", repr=False)
    files: tuple[str, str] | None = None
    good_until: float = 0.0


class _Status(msgspec.Struct, rename="camel"):
    token: str = ""
    client_certificate_data: str = ""
    client_key_data: str = ""
    expiration_timestamp: datetime | None = None


class _ExecCredential(msgspec.Struct, rename="camel"):
    api_version: str
    status: _Status


def fetch(user: User, cluster: Cluster) -> Credential:
    """Read or obtain the user's credential.

    As in client-go, a static credential takes precedence over an exec plugin. Raises `LoginError`.
    """
    certificate = read_bytes(user.client_certificate) if user.client_certificate else user.client_certificate_data
    key = read_bytes(user.client_key) if user.client_key else user.client_key_data
    files = (user.client_certificate, user.client_key) if user.client_certificate and user.client_key else None
    header, good_until = _static_header(user), 0.0
    if not header and user.auth_provider is not None:
        header, good_until = _from_provider(user.auth_provider), time.time() + 300.0
    if not header and not certificate and user.exec is not None:
        return _from_plugin(user.exec, cluster)
    return Credential(header, certificate, key, files, good_until)


def header_value(what: str, value: str) -> str:
    """Return `value` if it is safe in an HTTP header.

    Otherwise raise `LoginError`, whose message calls the value `what`.
    """
    if not value.isprintable():
        raise LoginError(f"{what} contains a line break or another control character")
    return value


def _bearer(token: str) -> str:
    return f"Bearer {header_value('the token', token.strip())}" if token.strip() else ""


def _static_header(user: User) -> str:
    if user.token_file and (not user.token or os.path.exists(user.token_file)):
        header = _bearer(read_bytes(user.token_file).decode(errors="replace")) or _bearer(user.token)
        if not header:
            raise LoginError(f"{user.token_file} is empty")
        return header
    if user.username:
        return "Basic " + base64.b64encode(f"{user.username}:{user.password}".encode()).decode()
    return _bearer(user.token)


def _from_plugin(plugin: Exec, cluster: Cluster) -> Credential:
    """Run an exec plugin. It may prompt only where the process has a terminal."""
    name = f"exec plugin {plugin.command}"
    interactive = plugin.interactive_mode != "Never" and sys.stdin is not None and sys.stdin.isatty()
    if plugin.interactive_mode == "Always" and not interactive:
        raise LoginError(f"{name} has interactiveMode Always, but there is no terminal")
    spec: dict[str, Any] = {"interactive": interactive}
    if plugin.provide_cluster_info:
        spec["cluster"] = _cluster_info(cluster)
    info = msgspec.json.encode({"kind": "ExecCredential", "apiVersion": plugin.api_version, "spec": spec}).decode()
    try:
        done = subprocess.run(
            [plugin.command, *plugin.args],
            env={**os.environ, **{each.name: each.value for each in plugin.env}, "KUBERNETES_EXEC_INFO": info},
            stdin=None if interactive else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=None if interactive else subprocess.PIPE,
            timeout=None if interactive else PLUGIN_S,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise LoginError(f"{name} did not end within {PLUGIN_S:g} s") from None
    except (OSError, ValueError) as error:
        why = getattr(error, "strerror", error)
        raise LoginError(f"{name} cannot be run: {why}. {plugin.install_hint}".strip(". ")) from error
    if done.returncode:
        said = (done.stderr or b"")[-300:].decode(errors="replace")
        raise LoginError(f"{name} ended with status {done.returncode}: {said}".strip(": "))
    try:
        answer = msgspec.json.decode(done.stdout, type=_ExecCredential)
    except (msgspec.DecodeError, UnicodeError) as error:
        raise LoginError(f"{name} printed no ExecCredential: {error}") from None
    status = answer.status
    if answer.api_version != plugin.api_version:
        raise LoginError(f"{name} answered with {answer.api_version}, but {plugin.api_version} is configured")
    if not status.token and not (status.client_certificate_data and status.client_key_data):
        raise LoginError(f"{name} returned neither a token nor a certificate with its key")
    expiry = status.expiration_timestamp.timestamp() if status.expiration_timestamp else math.inf
    certificate, key = status.client_certificate_data.encode(), status.client_key_data.encode()
    return Credential(_bearer(status.token), certificate, key, None, expiry)


def _cluster_info(cluster: Cluster) -> dict[str, Any]:
    path = cluster.certificate_authority
    info = {
        "server": cluster.server,
        "tls-server-name": cluster.tls_server_name,
        "insecure-skip-tls-verify": cluster.insecure_skip_tls_verify,
        "certificate-authority-data": read_bytes(path) if path else cluster.certificate_authority_data,
        "proxy-url": cluster.proxy_url,
        "config": next((e.get("extension") for e in cluster.extensions if e.get("name") == EXEC_EXTENSION), None),
    }
    return {key: value for key, value in info.items() if value}


def _from_provider(provider: dict[str, Any]) -> str:
    """Return the token of a legacy `auth-provider` such as oidc, which the official client refreshes."""
    from kubernetes import client, config  # slow to import, and needed for nothing else

    provider = copy.deepcopy(provider)
    if isinstance(settings := provider.get("config"), dict):  # without an authority, the client would trust any issuer
        system = ssl.get_default_verify_paths()
        settings.setdefault("idp-certificate-authority", system.cafile or system.openssl_cafile)
    only = {
        "current-context": "only",
        "contexts": [{"name": "only", "context": {"cluster": "only", "user": "only"}}],
        "clusters": [{"name": "only", "cluster": {}}],
        "users": [{"name": "only", "user": {"auth-provider": provider}}],
    }
    name, made = f"auth-provider {provider.get('name')}", client.Configuration()
    load: Any = config.load_kube_config_from_dict
    try:
        load(only, client_configuration=made, persist_config=False)
    except Exception as error:  # the providers raise whatever their own libraries do
        raise LoginError(f"{name} failed: {error}") from error
    if not (header := made.api_key.get("BearerToken") or made.api_key.get("authorization")):  # the key before 36
        raise LoginError(f"{name} gave no token; use an exec plugin in its place")
    return header_value("the token", header)
