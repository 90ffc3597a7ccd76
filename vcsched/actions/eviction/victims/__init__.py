"""Which pods may be evicted, and in which order."""
