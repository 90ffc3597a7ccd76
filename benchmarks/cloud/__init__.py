"""A GPU cluster that uses racks, DRA, shared GPUs, serving and 16 teams at once, played in memory.

It is deterministic with PYTHONHASHSEED=0. This package also runs against baseline commits, so it imports only what
their `benchmarks` and `vcsched` have.
"""
