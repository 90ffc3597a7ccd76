"""The name of the root of every tree of topology domains, which contains all nodes (spec 03 §2.1)."""

from __future__ import annotations

ROOT = "<cluster-top-hypernode>"


def common_ancestor(a: str, b: str) -> str:
    """Return the lowest domain above two others in a flat cluster. `DomainTree.common_ancestor` knows the tree."""
    if not a or not b:
        return a or b
    return a if a == b else ROOT
