"""Small clusters of the week's kind."""

from tests.system.week.small_clusters import cluster_of

__all__ = ["cluster_of"]
