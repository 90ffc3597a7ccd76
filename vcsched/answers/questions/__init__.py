"""Answers that come straight from the cluster state, such as `explain` and dumps.

The session thread computes them between sessions.
"""
