"""These tests play on the week's clusters, which have models of the autoscalers."""

from tests.system.week.small_clusters import cluster_of

__all__ = ["cluster_of"]
