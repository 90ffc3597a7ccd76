"""The domain model: Kubernetes' scheduling rules as pure functions, and the classes for jobs, tasks, nodes and queues.

Nothing here owns a numpy table or does I/O. An object has only its identity, its status and its links to other objects.
Sums, such as the resources in use on a node, are in the tables of the package `cache`.
"""
