"""Access to the API server, and Kubernetes objects as typed values.

The package covers object types, API paths, login, watches, writes and leader election. It makes no scheduling
decisions.

The code that talks to the API server is called the *I/O side* (see `io`). It runs in a process or thread of its own,
and exchanges only the messages in `link` with the session thread.
"""
