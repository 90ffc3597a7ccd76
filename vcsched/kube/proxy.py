"""Chooses the proxy for a URL, by the rules of Go's `http.ProxyFromEnvironment`.

libcurl, aiohttp and the WebSocket library would each read the proxy variables differently. So vcsched calls
`proxy_for`, and passes the result to each library explicitly.
"""

import os
from collections.abc import Mapping
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from urllib.parse import urlsplit

_PORTS = {"http": 80, "https": 443}


def proxy_for(url: str, environment: Mapping[str, str] = os.environ) -> str | None:
    """Return the URL of the proxy for `url`, or None for a direct connection.

    `HTTPS_PROXY` serves https and `HTTP_PROXY` http, upper case before lower case. `ALL_PROXY` is not read. Loopback
    addresses, `localhost` and what `NO_PROXY` lists are reached directly.
    """
    target = urlsplit(url)
    proxy = _variable(environment, f"{target.scheme}_proxy") if target.scheme in _PORTS else ""
    if not proxy:
        return None
    host, port = target.hostname or "", target.port or _PORTS[target.scheme]
    address = _address(host)
    if host == "localhost" or (address is not None and address.is_loopback):
        return None
    entries = _variable(environment, "no_proxy").lower().split(",")
    if any(_matches(entry.strip(), host, address, port) for entry in entries):
        return None
    return proxy if "://" in proxy else f"http://{proxy}"


def _variable(environment: Mapping[str, str], name: str) -> str:
    return environment.get(name.upper()) or environment.get(name, "")


def _address(host: str) -> IPv4Address | IPv6Address | None:
    try:
        address = ip_address(host)
    except ValueError:
        return None
    return getattr(address, "ipv4_mapped", None) or address


def _matches(entry: str, host: str, address: IPv4Address | IPv6Address | None, port: int) -> bool:
    """Return whether one entry of `NO_PROXY` covers a host: `*`, a CIDR range, or an address or domain with optional
    port.
    """
    if entry == "*":
        return True
    if "/" in entry:
        try:
            return address is not None and address in ip_network(entry, strict=False)
        except ValueError:
            return False
    name = entry
    if entry.count(":") == 1 or "]:" in entry:
        name, _, only_port = entry.rpartition(":")
        name = name.strip("[]")
        if only_port and only_port != str(port):
            return False
    if address is not None or not name:
        return address is not None and address == _address(name)
    if name.startswith((".", "*.")):  # subdomains only
        return host.endswith(name.removeprefix("*"))
    return host == name or host.endswith(f".{name}")
