"""Checks whether a text is a *qualified name*, the syntax of Kubernetes for label keys, taint keys and resource names.

A qualified name is an optional DNS domain and a slash, then up to 63 letters, digits, `-`, `_` and `.`, with a letter
or digit at both ends. The API server checks this in its own objects, but not in selectors inside custom resources. Spec
01 §1.3, spec 06 §2.9.
"""

import re
from functools import lru_cache

_LABEL = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?"
_DOMAIN = re.compile(rf"{_LABEL}(\.{_LABEL})*", re.ASCII)
_NAME = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?", re.ASCII)


@lru_cache(maxsize=8192)
def is_qualified_name(text: str) -> bool:
    """Return whether `text` is a valid label key, such as `zone` or `topology.kubernetes.io/zone`."""
    domain, slash, name = text.rpartition("/")
    if slash and (len(domain) > 253 or not _DOMAIN.fullmatch(domain)):
        return False
    return len(name) <= 63 and _NAME.fullmatch(name) is not None
