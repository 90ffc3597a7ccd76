"""Sets the proxy and the trusted certificate authorities of a libcurl handle.

For both settings, libcurl's defaults differ from Go's.
"""

import ssl

import pycurl


def set_proxy(handle: pycurl.Curl, proxy: str | None) -> None:
    """Use this proxy, or none, whatever the environment says."""
    handle.setopt(pycurl.PROXY, proxy or "")
    handle.setopt(pycurl.NOPROXY, "")


def set_trust(handle: pycurl.Curl, verify: bool, authority: bytes | None = None) -> None:
    """Set which certificate authorities a handle trusts, for the server and for an https proxy.

    If `authority` is given, trust only those PEM certificates. Otherwise trust the system's authorities, which
    `SSL_CERT_FILE` and `SSL_CERT_DIR` can override.
    """
    system = ssl.get_default_verify_paths()
    for prefix in ("", "PROXY_"):
        blob, file, folder, peer, host = (
            getattr(pycurl, prefix + name)
            for name in ("CAINFO_BLOB", "CAINFO", "CAPATH", "SSL_VERIFYPEER", "SSL_VERIFYHOST")
        )
        if not verify:
            handle.setopt(peer, 0)
            handle.setopt(host, 0)
        elif authority:
            handle.setopt(blob, authority)
            handle.unsetopt(folder)
        else:
            for option, path in ((file, system.cafile), (folder, system.capath)):
                if path:
                    handle.setopt(option, path)
