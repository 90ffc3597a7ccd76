"""Code that `proportion`, `capacity` and `drf` have in common: usable capacity, guarantees and reclaim rules."""
