"""IP addresses, CIDRs, URLs and named formats, by the rules of Kubernetes' CEL libraries.

An address or a CIDR is represented in CEL as the bytes of its canonical text, so that CEL's `==` and `string()` work on
it. The parsers raise `ValueError`.
"""

import base64
import re
from collections.abc import Callable
from datetime import date
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network
from urllib.parse import SplitResult, parse_qs, quote, unquote, urlsplit

from vcsched.model.names import is_qualified_name

_LABEL = "[a-z0-9]([-a-z0-9]*[a-z0-9])?"
_TIME = r"([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(z|[+-]\d\d:\d\d)"


def accepts(parse: Callable[..., object]) -> Callable[..., bool]:
    """Return a function that calls `parse` with its arguments, and returns False if that raises `ValueError`, else
    True.
    """

    def is_valid(*arguments: object) -> bool:
        try:
            parse(*arguments)
        except ValueError:
            return False
        return True

    return is_valid


# ---------------------------------------------------------------- addresses


def address(value: str | bytes) -> IPv4Address | IPv6Address:
    """Parse an IP address, given as a string or as the bytes that represent it in CEL."""
    found = ip_address(value if isinstance(value, str) else value.decode())
    if isinstance(found, IPv6Address) and (found.scope_id or found.ipv4_mapped):
        raise ValueError(f"the IP address {found} has a zone or is IPv4-mapped")
    return found


def network(value: str | bytes) -> IPv4Network | IPv6Network:
    """Parse a CIDR, given as a string or as the bytes that represent it in CEL. The host bits are cleared."""
    return ip_network(cidr(value if isinstance(value, str) else value.decode()).decode(), strict=False)


def cidr(text: str) -> bytes:
    """Return the bytes that represent a CIDR in CEL. The host bits are kept: `10.0.0.5/8` does not become
    `10.0.0.0/8`.
    """
    host, _, bits = text.partition("/")
    found = address(host)
    if not re.fullmatch("0|[1-9][0-9]{0,2}", bits) or int(bits) > found.max_prefixlen:
        raise ValueError(f"{text[:60]!r} is not a CIDR")
    return f"{found}/{bits}".encode()


def contains_cidr(outer: bytes, inner: str | bytes) -> bool:
    """Return whether one CIDR has all addresses of another."""
    whole, part = network(outer), network(inner)
    return part.network_address in whole and whole.prefixlen <= part.prefixlen


def is_link_local_multicast(value: bytes) -> bool:
    """Return whether an address is in 224.0.0.0/24, or is an IPv6 multicast address of that scope."""
    packed = address(value).packed
    return packed[:3] == b"\xe0\0\0" if len(packed) == 4 else packed[0] == 0xFF and packed[1] & 0xF == 2


def is_global_unicast(value: bytes) -> bool:
    """Return whether an address is global in Go's sense, which includes the private ranges."""
    found = address(value)
    is_special = found.is_unspecified or found.is_loopback or found.is_multicast or found.is_link_local
    return not is_special and value != b"255.255.255.255"


# ---------------------------------------------------------------- URLs


def url(value: str | bytes) -> SplitResult:
    """Return the parts of an absolute URL or an absolute path, without the user."""
    text = value if isinstance(value, str) else value.decode()
    parts = urlsplit(text)
    parts = parts._replace(netloc=parts.netloc.rpartition("@")[2])
    is_malformed = (
        re.search(r"^ |[\x00-\x1f\x7f]", text)
        or re.search("%(?![0-9A-Fa-f]{2})", parts.path)
        or not re.fullmatch(r"(\[.*\]|[^ :\\^`{|}]*)(:[0-9]*)?", parts.netloc)
    )
    if is_malformed or not (parts.scheme or text.startswith("/")):
        raise ValueError(f"{text[:60]!r} is not an absolute URL or path")
    return parts


def host_and_port(value: bytes) -> tuple[str, str]:
    """Return a URL's host without brackets, and its port or ""."""
    host = url(value).netloc
    host, _, port = host.rpartition(":") if re.search(":[0-9]*$", host) else (host, "", "")
    return host.strip("[]"), port


def escaped_path(value: bytes) -> str:
    """Return a URL's path as it was written if that is a valid encoding, and else re-encoded."""
    path = url(value).path
    return path if quote(path, "/$&+,:;=@!'()*[]%") == path else quote(unquote(path), "/$&+,:;=@")


def query(value: bytes) -> dict[str, list[str]]:
    """Return the values of each parameter of a URL."""
    return parse_qs(url(value).query, keep_blank_values=True)


# ---------------------------------------------------------------- named formats


def _name(pattern: str, longest: int) -> Callable[[str], bool]:
    return lambda text: len(text) <= longest and re.fullmatch(pattern, text, re.ASCII) is not None


def _prefix(is_name: Callable[[str], bool]) -> Callable[[str], bool]:
    return lambda text: is_name(text[:-2] + "a" if len(text) > 1 and text.endswith("-") else text)


def _is_date(text: str) -> bool:
    return _name(r"\d{4}-\d\d-\d\d", 10)(text) and accepts(date.fromisoformat)(text)


_NAMES = {
    "dns1123Label": _name(_LABEL, 63),
    "dns1123Subdomain": _name(rf"{_LABEL}(\.{_LABEL})*", 253),
    "dns1035Label": _name(f"(?=[a-z]){_LABEL}", 63),
}

FORMATS: dict[str, Callable[[str], bool]] = {
    **_NAMES,
    **{f"{name}Prefix": _prefix(is_name) for name, is_name in _NAMES.items()},
    "qualifiedName": is_qualified_name,
    "labelValue": lambda text: not text or ("/" not in text and is_qualified_name(text)),
    "uri": accepts(url),
    "uuid": _name("(?i)[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}", 36),
    "byte": lambda text: bool(text) and accepts(base64.b64decode)(text, None, True),
    "date": _is_date,
    "datetime": lambda text: _is_date(text[:10]) and _name(f"t{_TIME}", len(text))(text[10:].lower()),
}


def violations(name: bytes, text: str) -> list[str]:
    """Return the errors of `text` under the format `name`, such as `dns1123Label`. The list is empty if the text is
    valid.
    """
    return [] if FORMATS[name.decode()](text) else [f"must have the format {name.decode()}"]
