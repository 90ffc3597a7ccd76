"""The parts that the plugins which divide the cluster have in common: usable capacity, guarantees and reclaim."""
