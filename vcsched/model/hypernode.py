"""The name of the root of every tree of topology domains, which contains all nodes (spec 03 §2.1)."""

from __future__ import annotations

ROOT = "<cluster-top-hypernode>"
