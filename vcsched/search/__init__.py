"""Node search: filter the nodes for a pod, score them, and choose the best.

This package knows filters and scores only as functions that declare what they read. It knows neither plugins nor
sessions. `search.NodeSearch` is the entry point.
"""
