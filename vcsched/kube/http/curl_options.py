"""The proxy and the trusted authorities of a libcurl handle. libcurl's own defaults differ from Go's in both."""

import ssl

import pycurl


def set_proxy(handle: pycurl.Curl, proxy: str | None) -> None:
    """Use this proxy, or none, whatever the environment says."""
    handle.setopt(pycurl.PROXY, proxy or "")
    handle.setopt(pycurl.NOPROXY, "")


def set_trust(handle: pycurl.Curl, verify: bool, authority: bytes | None = None) -> None:
    """Trust only `authority`, or else the system's, which `SSL_CERT_FILE` and `SSL_CERT_DIR` can name. This holds for
    the server and for an https proxy."""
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
