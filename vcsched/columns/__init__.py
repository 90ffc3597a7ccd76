"""The column engine: growing numpy tables, row logs, formulas that run on both arrays and floats, live queues and the
undo journal.

Knows no Kubernetes and imports numpy only; `vcsched.cache` defines the columns.
"""
