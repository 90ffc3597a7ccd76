"""Determines the address, credential and TLS settings for the API server, which libcurl and aiohttp both use.

The rules are client-go's, and `--master` overrides the server of the kubeconfig (spec 02 §1.2). Server, proxy and
impersonation are fixed at start-up. The credential is refreshed while the process runs, and so is the trusted CA if it
comes from a file. The settings contain secrets, and are never logged or dumped.
"""

import asyncio
import logging
import os
import ssl
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from urllib.parse import quote, urlsplit

from vcsched.kube.http import credentials, kubeconfig
from vcsched.kube.http.credentials import Credential, header_value
from vcsched.kube.http.errors import LoginError
from vcsched.kube.http.kubeconfig import Cluster, Selection, User
from vcsched.kube.proxy import proxy_for

log = logging.getLogger(__name__)

REFRESH_S = 30.0
"""The interval at which credential and CA files are read again, and a plugin's credential is checked for expiry."""

RETRY_S = 1.0
"""How long a failure to fetch the credential is remembered, so that waiting requests do not each run the plugin."""

SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


@dataclass
class Login:
    """The address of an API server, and the credential and TLS settings for connecting to that server.

    - `server`: the URL, without a trailing slash.
    - `authority`: the trusted CA certificates as PEM. If it is empty, the system's are trusted.
    - `authority_file`: the file that `authority` came from, if any.
    - `server_name`: replaces the host name in certificate checks.
    - `tls`: an `ssl` context with the trusted CA and the client certificate, or None without TLS. The context is
      replaced when the CA or the certificate changes, which makes libcurl and aiohttp reconnect.
    """

    server: str
    credential: Credential = field(default_factory=Credential)
    authority: bytes = field(default=b"", repr=False)
    verify: bool = True
    server_name: str | None = None
    proxy: str | None = field(default=None, repr=False)
    impersonation: tuple[tuple[str, str], ...] = ()
    fetch: Callable[[], Credential] = field(default=Credential, repr=False)
    authority_file: str = ""

    def __post_init__(self) -> None:
        self.tls = self._context(self.credential, self.authority)
        self._renewing = asyncio.Lock()
        self._failure = 0.0, ""  # until when it is remembered, and its text

    @classmethod
    def load(cls, kubeconfig: str = "", master: str = "", context: str = "") -> Login:
        """Return the login from a kubeconfig file, or from the server URL `master` alone.

        If neither is given, use the ServiceAccount of the pod that this process runs in. Raises `LoginError`.
        """
        try:
            return _login(kubeconfig, master, context)
        except LoginError as error:
            source = kubeconfig or ("--master" if master else "the in-cluster service account")
            raise LoginError(f"cannot log in with {source}: {' '.join(str(error).split())}") from error

    def impersonating(self, user: str, uid: str = "", groups: tuple[str, ...] = ()) -> Login:
        """Return a copy of this login that impersonates another user, replacing the kubeconfig's `as`. Raises
        `LoginError`.
        """
        return replace(self, impersonation=_impersonation(User(as_user=user, as_uid=uid, as_groups=groups)))

    @property
    def header(self) -> str:
        """The value of the Authorization header, "" for none."""
        return self.credential.header

    @property
    def headers(self) -> list[tuple[str, str]]:
        """The Authorization and impersonation headers."""
        return [*([("Authorization", self.header)] if self.header else []), *self.impersonation]

    @property
    def connect_to(self) -> str:
        """The value for libcurl's CONNECT_TO option, or "" if `server_name` is not set.

        With `server_name`, `url` names that host instead of the real server. The option makes libcurl connect to the
        real server anyway.
        """
        if not self.server_name:
            return ""
        url = urlsplit(self.server)
        return f"{_in_url(self.server_name)}:{url.port or 443}:{_in_url(url.hostname or '')}:{url.port or 443}"

    @property
    def url(self) -> str:
        """The server URL to give to libcurl. If `server_name` is set, the URL has that name as its host."""
        if not self.server_name:
            return self.server
        url = urlsplit(self.server)
        return f"{url.scheme}://{_in_url(self.server_name)}:{url.port or 443}{url.path}"

    async def renew(self, stale: Credential) -> None:
        """Fetch a new credential to replace `stale`, unless a concurrent call has already replaced it.

        Raises `LoginError` if the fetch fails. The old credential then stays in use.
        """
        async with self._renewing:
            if self.credential is not stale:
                return
            if time.monotonic() < self._failure[0]:
                raise LoginError(self._failure[1])
            try:
                self.credential, self.tls = await asyncio.to_thread(self._fetched)
            except LoginError as error:
                self._failure = time.monotonic() + RETRY_S, " ".join(str(error).split())
                raise LoginError(self._failure[1]) from error

    async def keep_fresh(self) -> None:
        """Renew the credential before it expires, and follow a rotation of the CA, until cancelled."""
        while True:
            await asyncio.sleep(REFRESH_S)
            try:
                if self.credential.good_until < time.time() + REFRESH_S:
                    await self.renew(self.credential)
            except LoginError as error:
                log.warning("credentials could not be refreshed, the old ones stay in use: %s", error)
            try:
                await self._reload_authority()
            except LoginError as error:
                log.warning("%s could not be read again, the old CA stays in use: %s", self.authority_file, error)

    async def _reload_authority(self) -> None:
        if not self.authority_file:
            return
        async with self._renewing:
            authority = await asyncio.to_thread(kubeconfig.read_bytes, self.authority_file)
            if authority and authority != self.authority:  # an empty file would mean the system's trust
                self.tls = await asyncio.to_thread(self._context, self.credential, authority)
                self.authority = authority
                log.info("the CA in %s has changed, and applies to new connections", self.authority_file)

    def _fetched(self) -> tuple[Credential, ssl.SSLContext | None]:
        new, old = self.fetch(), self.credential
        is_same = (new.certificate, new.key) == (old.certificate, old.key)
        return new, self.tls if is_same else self._context(new, self.authority)

    def _context(self, credential: Credential, authority: bytes) -> ssl.SSLContext | None:
        """Create a TLS context that verifies as Go does: an intermediate CA can be a trust anchor, and no X.509
        extension is required. Return None if neither server nor proxy uses https.
        """
        if not any(url.startswith("https") for url in (self.server, self.proxy or "")):
            return None
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.verify_flags = ssl.VERIFY_X509_TRUSTED_FIRST | ssl.VERIFY_X509_PARTIAL_CHAIN
        try:
            if not self.verify:
                context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            elif authority:
                context.load_verify_locations(cadata=authority.decode("ascii", "ignore"))
            else:
                context.load_default_certs()
        except (OSError, ValueError) as error:
            raise LoginError(f"the certificate authority cannot be used: {error}") from error
        try:
            if credential.files is not None:
                context.load_cert_chain(*credential.files, password="")
            elif credential.certificate:
                with tempfile.NamedTemporaryFile() as file:  # `ssl` takes a key from a file only
                    file.write(credential.certificate + b"\n" + credential.key)
                    file.flush()
                    context.load_cert_chain(file.name, password="")
        except OSError as error:
            raise LoginError(f"the client certificate and key cannot be used: {error}") from error
        return context


def _login(paths: str, master: str, context: str) -> Login:
    if paths:
        start = kubeconfig.select(paths, context)
    else:
        start = Selection("", Cluster(), User()) if master else _in_cluster()
    cluster = start.cluster
    server = _checked("server", master or cluster.server).rstrip("/")
    proxy = cluster.proxy_url or proxy_for(server)
    proxy = _checked("proxy", proxy) if proxy else None
    impersonation = _impersonation(start.user)
    if not server.startswith("https"):  # client-go sends no credential in clear text
        return Login(server, proxy=proxy, impersonation=impersonation)
    path = cluster.certificate_authority
    return Login(
        server,
        credentials.fetch(start.user, cluster),
        kubeconfig.read_bytes(path) if path else cluster.certificate_authority_data,
        not cluster.insecure_skip_tls_verify,
        header_value("tls-server-name", cluster.tls_server_name) or None,
        proxy,
        impersonation,
        partial(_fetch_again, paths, start),
        path,
    )


def _in_cluster() -> Selection:
    host, port = os.environ.get("KUBERNETES_SERVICE_HOST"), os.environ.get("KUBERNETES_SERVICE_PORT")
    if not host or not port:
        raise LoginError("KUBERNETES_SERVICE_HOST or _PORT is not set; outside a cluster give --kubeconfig or --master")
    cluster = Cluster(f"https://{_in_url(host)}:{port}", certificate_authority=str(SERVICE_ACCOUNT / "ca.crt"))
    return Selection("", cluster, User(token_file=str(SERVICE_ACCOUNT / "token")))


def _fetch_again(paths: str, start: Selection) -> Credential:
    """Fetch a new credential for the context that was selected at start-up. The kubeconfig is read again, because it
    may have been rewritten. If the context is gone or now names another server, the user from start-up is used.
    """
    try:
        now = kubeconfig.select(paths, start.context) if paths else start
    except LoginError:
        now = start
    return credentials.fetch(now.user if now.cluster.server == start.cluster.server else start.user, start.cluster)


def _checked(what: str, address: str) -> str:
    """Return the URL of a server or proxy, with http for a missing scheme. Errors leave out its password."""
    try:
        url = urlsplit(address if "://" in address else f"http://{address}")
        is_valid = bool(url.hostname) and url.port != 0
    except ValueError:
        is_valid = False
    if not is_valid:
        raise LoginError(f"the {what} is not a URL; write https://HOST:PORT")
    if url.scheme not in ("http", "https"):
        raise LoginError(f"the {what} {url.scheme}://{url.hostname} is not supported; use one with http or https")
    return url.geturl()


def _impersonation(user: User) -> tuple[tuple[str, str], ...]:
    headers = [("User", user.as_user), ("Uid", user.as_uid), *(("Group", group) for group in user.as_groups)]
    headers += [(f"Extra-{quote(key, safe='')}", each) for key, values in user.as_user_extra.items() for each in values]
    return tuple((f"Impersonate-{name}", header_value("`as`", value)) for name, value in headers if value)


def _in_url(host: str) -> str:
    return f"[{host}]" if ":" in host else host
