"""Certificates for tests."""

import ssl
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

UNVERIFIED = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
UNVERIFIED.check_hostname, UNVERIFIED.verify_mode = False, ssl.CERT_NONE


class Authority:
    """A certificate authority; `pem` is its certificate."""

    def __init__(self):
        self._key = ec.generate_private_key(ec.SECP256R1())
        self.pem = self._sign("CN=authority", self._key, x509.BasicConstraints(ca=True, path_length=None))

    def issue(self, subject, folder):
        """Write tls.crt and tls.key for a subject such as `CN=ada,O=team` and for localhost; returns both paths."""
        key = ec.generate_private_key(ec.SECP256R1())
        folder.mkdir(parents=True, exist_ok=True)
        paths = folder / "tls.crt", folder / "tls.key"
        paths[0].write_bytes(self._sign(subject, key, x509.SubjectAlternativeName([x509.DNSName("localhost")])))
        paths[1].write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        return paths

    def _sign(self, subject, key, extension):
        now, day = datetime.now(UTC), timedelta(days=1)
        issuer, name = map(x509.Name.from_rfc4514_string, ("CN=authority", subject))
        builder = x509.CertificateBuilder(issuer, name, key.public_key(), x509.random_serial_number())
        builder = builder.not_valid_before(now - day).not_valid_after(now + day).add_extension(extension, False)
        return builder.sign(self._key, SHA256()).public_bytes(Encoding.PEM)
