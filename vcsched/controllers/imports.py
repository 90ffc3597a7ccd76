"""kopf, imported without the official Kubernetes client.

kopf imports that client if it is installed, only to accept its model classes, which the controllers never pass. The
import would take a third or more of the process's start-up time. The client can still be imported afterwards, as some
logins do.
"""

from __future__ import annotations

import sys
from typing import Any

__all__ = ["kopf"]

_modules: dict[str, Any] = sys.modules
_modules.setdefault("kubernetes", None)  # an entry of None makes the import fail, as if it were not installed
try:
    import kopf
finally:
    if _modules["kubernetes"] is None:
        del _modules["kubernetes"]
