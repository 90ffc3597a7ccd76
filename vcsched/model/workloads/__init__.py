"""Which gang a pod belongs to by its owners, and the PodGroup of that gang. The scheduler and the history share it."""
