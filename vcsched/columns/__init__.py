"""General data structures of the scheduler: growing numpy tables, logs of what has changed, formulas that run on both
arrays and floats, priority queues, and the undo journal.

The package knows nothing of Kubernetes and imports only numpy. `vcsched.cache` defines the columns of the tables.
"""
