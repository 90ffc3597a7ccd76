"""A TLS server that says who called it, a proxy, and the certificates and kubeconfigs for both."""

import asyncio
import base64
import contextlib
import json
import ssl
import sys
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection
from ipaddress import ip_address
from pathlib import Path
from typing import Any, NamedTuple

from aiohttp import web
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from vcsched.kube.http.client import Client
from vcsched.kube.http.login import Login
from vcsched.kube.http.port_forward import port_forward

EXEC_API = "client.authentication.k8s.io/v1"
FORWARD = "/api/v1/namespaces/home/pods/pod/portforward"


class Issued(NamedTuple):
    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @property
    def pem(self) -> str:
        return self.certificate.public_bytes(serialization.Encoding.PEM).decode()

    @property
    def key_pem(self) -> str:
        form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        return self.key.private_bytes(*form).decode()


def issue(name: str, by: Issued | None = None, hosts: tuple[str, ...] = (), ca: bool = False) -> Issued:
    """A certificate without key identifiers, which Python 3.13 refuses by default and Go accepts."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    issuer = by.certificate.subject if by else subject
    day = timedelta(days=1)
    made = x509.CertificateBuilder(issuer, subject, key.public_key(), x509.random_serial_number(), now - day, now + day)
    made = made.add_extension(x509.BasicConstraints(ca, None), critical=True)
    if hosts:
        names = [x509.DNSName(host) if host[0].isalpha() else x509.IPAddress(ip_address(host)) for host in hosts]
        made = made.add_extension(x509.SubjectAlternativeName(names), critical=False)
    return Issued(made.sign(by.key if by else key, hashes.SHA256()), key)


ROOT, OTHER = issue("root", ca=True), issue("other", ca=True)
MIDDLE = issue("middle", ROOT, ca=True)
SERVING = issue("server", MIDDLE, ("127.0.0.1", "api.test"))
ALICE, BOB = issue("alice", ROOT), issue("bob", ROOT)


def data(pem: str) -> str:
    return base64.b64encode(pem.encode()).decode()


def certificate_of(who: Issued) -> dict[str, str]:
    return {"client-certificate-data": data(who.pem), "client-key-data": data(who.key_pem)}


def kubeconfig(path: Path, cluster: dict[str, Any], user: dict[str, Any], name: str = "c") -> str:
    content = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": name,
        "clusters": [{"name": name, "cluster": cluster}],
        "users": [{"name": name, "user": user}],
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
    }
    path.write_text(json.dumps(content))
    return str(path)


def plugin(status: str, **more: Any) -> dict[str, Any]:
    """A user with an exec plugin; `status` is a Python expression."""
    code = f"import json, os; print(json.dumps(dict(apiVersion={EXEC_API!r}, kind='ExecCredential', status={status})))"
    command = {"command": sys.executable, "args": ["-S", "-c", code], "env": None}
    return {"exec": {"apiVersion": EXEC_API, "interactiveMode": "Never", **command, **more}}


class Echo:
    """Answers every request with one line that describes the caller; 401 for the credentials in `revoked`."""

    def __init__(self) -> None:
        self.revoked: set[str] = set()
        self.tunnels: dict[int, str] = {}  # Proxy-Authorization, by the proxy's outgoing port
        self.ports: dict[str, int] = {}

    @property
    def cluster(self) -> dict[str, Any]:
        return {"server": f"https://127.0.0.1:{self.ports['tls']}", "certificate-authority-data": data(ROOT.pem)}

    async def answer(self, request: web.BaseRequest) -> web.StreamResponse:
        certificate = request.get_extra_info("peercert")
        seen = {
            "path": request.path,
            "host": request.host,
            "token": request.headers.get("Authorization", ""),
            "certificate": certificate["subject"][0][0][1] if certificate else "",
            "as": sorted(f"{k.lower()}={v}" for k, v in request.headers.items() if k.lower().startswith("imperson")),
            "proxy": self.tunnels.get(request.get_extra_info("peername")[1]),
        }
        status = 401 if self.revoked & {seen["token"], seen["certificate"]} else 200
        if status == 200 and request.path.endswith(FORWARD):
            return await self.forward(request, seen)
        return web.Response(text=json.dumps(seen) + "\n", status=status, content_type="application/json")

    async def forward(self, request: web.BaseRequest, seen: dict[str, Any]) -> web.StreamResponse:
        """A kubelet whose pod gives the same answer on port 80."""
        stream, port = web.WebSocketResponse(protocols=["v4.channel.k8s.io"]), int(request.query["ports"])
        await stream.prepare(request)
        for channel in (b"\0", b"\1"):
            await stream.send_bytes(channel + port.to_bytes(2, "little"))
        assert (await stream.receive_bytes()).startswith(b"\0GET /who ")
        if port != 80:
            await stream.send_bytes(b"\1error forwarding port %d" % port)
            return stream
        answer = (
            b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(seen | {"path": request.path.replace(FORWARD, "/who")}).encode()
        )
        for at in range(0, len(answer), 1000):
            await stream.send_bytes(b"\0" + answer[at : at + 1000])
        return stream

    async def tunnel(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """A CONNECT proxy that leads to the TLS port, whichever host is asked for."""

        async def pass_on(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
            with contextlib.suppress(OSError), contextlib.closing(target):
                while chunk := await source.read(1 << 16):
                    target.write(chunk)

        head = (await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")
        far_reader, far = await asyncio.open_connection("127.0.0.1", self.ports["tls"])
        secrets = [line.split()[-1] for line in head if line.lower().startswith("proxy-authorization")]
        self.tunnels[far.get_extra_info("sockname")[1]] = " ".join([head[0].split()[1], *secrets])
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.gather(pass_on(reader, far), pass_on(far_reader, writer))


@contextlib.asynccontextmanager
async def echoing(folder: Path) -> AsyncIterator[Echo]:
    echo, loop = Echo(), asyncio.get_running_loop()
    (folder / "serving.pem").write_text(SERVING.pem + MIDDLE.pem + SERVING.key_pem)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "serving.pem")
    tls.load_verify_locations(cadata=ROOT.pem)
    tls.verify_mode = ssl.CERT_OPTIONAL
    http = web.Server(echo.answer, access_log=None)
    servers = {
        "tls": await loop.create_server(http, "127.0.0.1", 0, ssl=tls),
        "plain": await loop.create_server(http, "127.0.0.1", 0),
        "proxy": await asyncio.start_server(echo.tunnel, "127.0.0.1", 0),
        "tls_proxy": await asyncio.start_server(echo.tunnel, "127.0.0.1", 0, ssl=tls),
    }
    with contextlib.suppress(OSError):  # a machine without IPv6
        servers["six"] = await loop.create_server(http, "::1", 0, ssl=tls)
    echo.ports = {name: server.sockets[0].getsockname()[1] for name, server in servers.items()}
    try:
        yield echo
    finally:
        for server in servers.values():
            server.close()
        await http.shutdown(0.1)


@contextlib.asynccontextmanager
async def client_of(paths: str) -> AsyncIterator[Client]:
    client = Client(Login.load(paths), qps=0)
    await client.open()
    try:
        yield client
    finally:
        await client.close()


async def by_request(client: Client) -> Any:
    """What the server sees of a request through libcurl."""
    return json.loads(await client.get("/who"))


async def by_port_forward(client: Client, port: int = 80) -> Any:
    """What the server sees of a port-forward."""

    def ask() -> Any:
        connection = HTTPConnection("127.0.0.1", port)
        with port_forward(client.login, "home", "pod", port, 60.0) as connection.sock:
            connection.request("GET", "/who")
            return json.load(connection.getresponse())

    return await asyncio.to_thread(ask)


async def by_watch(client: Client) -> Any:
    """What the server sees of a watch through aiohttp."""
    return json.loads(b"".join([line async for lines in client.lines("/who", {}, 60.0, 60.0) for line in lines]))
