"""The name of the root of every tree of topology domains, which contains all nodes (spec 03 §2.1)."""

ROOT = "<cluster-top-hypernode>"
