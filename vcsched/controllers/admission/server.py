"""Serves the admission webhook with the operator framework kopf.

kopf watches nothing here. It logs in to the API server only to discover the API's resources.
"""

import asyncio
import ssl
from collections.abc import AsyncIterator
from typing import Any, override

import aiohttp
import kopf
from yarl import URL

from vcsched.controllers.admission import authors
from vcsched.controllers.objects import at
from vcsched.controllers.settings import WebhookSettings
from vcsched.kube.http.login import Login

_IDENTITY: Any = "vcsched"  # kopf's default needs a user name, which the image's user does not have


class Server:
    """The kopf operator that serves the admission handlers in its `registry` over HTTPS."""

    def __init__(self, login: Login) -> None:
        self.registry = kopf.OperatorRegistry()
        self.settings = kopf.OperatorSettings()
        self.started = asyncio.Event()
        self._login = login
        self._logged_in = False
        self.settings.posting.enabled = False
        self.settings.scanning.disabled = True  # needs no access to CRDs and namespaces
        self.settings.networking.error_backoffs = [0.5, 1, 2, *[5] * 720]
        kopf.on.login(registry=self.registry)(self._log_in)

    def listen(self, files: WebhookSettings) -> None:
        """Set the address and the certificate. Raises `ValueError` if the certificate cannot be used."""
        try:
            ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(files.cert_file, files.key_file, password="")
        except OSError as error:
            raise ValueError(f"cannot use the certificate {files.cert_file} with {files.key_file}: {error}") from None
        host, port = files.address
        self.settings.admission.server = StatelessWebhookServer(
            addr=host or None, port=port, certfile=files.cert_file, pkeyfile=files.key_file
        )

    async def run(self) -> None:
        """Run kopf until cancelled. kopf installs its signal handlers before `started` is set."""
        await kopf.operator(
            registry=self.registry,
            settings=self.settings,
            clusterwide=True,
            standalone=True,
            ready_flag=self.started,
            identity=_IDENTITY,
        )

    async def _log_in(self, **_: Any) -> kopf.AiohttpSession:
        login = self._login
        if self._logged_in:  # kopf asks again after a 401
            await asyncio.sleep(1)
            await login.renew(login.credential)
        self._logged_in = True
        return kopf.AiohttpSession(server=login.server, aiohttp_session=_session(login))


class StatelessWebhookServer(kopf.WebhookServer):
    """A kopf webhook server that removes the uid from each reviewed object, to avoid a memory leak.

    kopf keeps a record for each uid that it reviews in an update or a deletion, until a watch shows that the object is
    gone. Nothing is watched here, so the records would pile up. Objects without a uid share one record.

    It also answers at `/authors`, without kopf.
    """

    @override
    async def __call__(self, fn: kopf.WebhookFn) -> AsyncIterator[kopf.WebhookClientConfig]:
        async def review(request: Any, **options: Any) -> Any:
            if options.get("webhook") == "authors":
                return authors.review(request)
            for version in ("object", "oldObject"):
                (at(request, "request", version, "metadata") or {}).pop("uid", None)
            return await fn(request, **options)

        async for config in super().__call__(review):
            yield config


def _session(login: Login) -> aiohttp.ClientSession:
    """Return a session whose requests carry the login's current identity, proxy and TLS server name."""

    class Request(aiohttp.ClientRequest):
        def __init__(self, *args: Any, **options: Any) -> None:
            options |= {"server_hostname": login.server_name, "proxy": URL(login.proxy) if login.proxy else None}
            options["ssl"] = login.tls or True  # replaced when a client certificate is renewed
            super().__init__(*args, **options)
            self.headers.extend(login.headers)

    connector = aiohttp.TCPConnector(limit=0)
    return aiohttp.ClientSession(connector=connector, request_class=Request, headers={"User-Agent": "vcsched"})
