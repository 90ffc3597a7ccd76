"""Node search: filter the nodes for a pod, score them, and choose the best. `search.NodeSearch` is the entry point.

This package knows neither plugins nor sessions. It sees filters and scores, together called rules, only as functions.
Each rule declares with `reads=` what it depends on, which decides how long its result is cached.
"""
