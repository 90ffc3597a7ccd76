"""Alias of `vcsched.cache.cluster_state`."""

from vcsched.cache.cluster_state import ClusterState

Picture = ClusterState
