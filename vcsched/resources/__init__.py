"""What pods hold on nodes besides plain amounts: volumes, DRA devices, shared GPUs, pinned CPUs, ports and GPU types.

Each kind has its own allocator, and connects it to the cache through `HeldResource` in its module `held`.
"""
