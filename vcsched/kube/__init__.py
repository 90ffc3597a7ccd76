"""Access to the API server, and Kubernetes objects as typed values.

The package covers object types, API paths, login, watches, writes and leader election. It makes no scheduling
decisions. Its code runs in a separate thread or process (`io`). The session thread communicates with that code only
through the plain values of `link`, and otherwise imports only `objects` and `keys`.
"""
