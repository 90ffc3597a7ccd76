"""The domain model: Kubernetes rules as pure functions, and the objects of the cluster state as slotted classes.

Nothing here reads a table or a socket. Sums are columns of the cache; objects have identity, status and sets.
"""
