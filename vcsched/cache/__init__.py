"""The one cluster state of the cluster, its sums, and what is written back to the API server."""
