"""Makes the certificate of a TLS port, and shares it through a Secret.

Neither kustomize nor `helm template` can make a key that stays the same from one run to the next. So they install an
empty Secret, and the first process that finds it empty fills it. All replicas then serve one certificate, which clients
can verify: the scheduler the history's, and Prometheus that of every pod.
"""

import base64
import hashlib
import ssl
from datetime import UTC, datetime, timedelta

import msgspec

from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError

FILES = ("tls.crt", "tls.key")
"""The names of the certificate and of its key, in a Secret or a folder."""
SERVICE = "vcsched-tls"
"""The Service of the scheduler's TLS port."""


def self_signed(*hosts: str) -> tuple[bytes, bytes]:
    """Return a new certificate for localhost and `hosts`, and its key, in PEM format. It lasts ten years."""
    from cryptography import x509  # slow to import
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.hazmat.primitives.hashes import SHA256
    from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    name = x509.Name.from_rfc4514_string("CN=vcsched")
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(hours=1))
        .not_valid_after(now + timedelta(days=3650))
        .add_extension(x509.SubjectAlternativeName(map(x509.DNSName, ("localhost", *hosts))), critical=False)
        .sign(key, SHA256())
    )
    return certificate.public_bytes(Encoding.PEM), key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


async def from_secret(client: Client, secret: str) -> bytes:
    """Return the certificate and the key in the Secret NAMESPACE/NAME, in PEM format. Fill the Secret if it is empty.

    If several processes fill it at once, the API server accepts one update, and the others read the Secret again. The
    Secret is never created, because that right would also allow a Secret with another account's token.

    Raises `ApiError`.
    """
    namespace, _, name = secret.partition("/")
    if not (namespace and name):
        raise ApiError(0, "Invalid", f'--secure-secret is "{secret}"; write NAMESPACE/NAME')
    path = f"/api/v1/namespaces/{namespace}/secrets/{name}"
    while True:
        try:
            found = msgspec.json.decode(await client.get(path))
            if not found.get("data"):
                made = self_signed(f"{SERVICE}.{namespace}.svc")
                found["data"] = dict(zip(FILES, made, strict=True))  # bytes are encoded as base64
                found = msgspec.json.decode(await client.put(path, msgspec.json.encode(found)))
        except ApiError as error:
            if error.status != 409:
                text = f"--secure-secret {secret} must exist, with the rights get and update: {error.message}"
                raise ApiError(error.status, error.reason, text) from None
        else:
            return b"\n".join(base64.b64decode(found["data"].get(each, "")) for each in FILES)


def fingerprint(pem: bytes) -> bytes:
    """Return the SHA-256 digest of the first certificate in a PEM text. Raises `OSError` if it has none."""
    text = pem.decode(errors="replace").partition(ssl.PEM_HEADER)[2].partition(ssl.PEM_FOOTER)[0]
    try:
        if der := base64.b64decode(text):
            return hashlib.sha256(der).digest()
    except ValueError:
        pass
    raise OSError("tls.crt has no certificate")
