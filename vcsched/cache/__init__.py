"""The cluster state, its sums, and what is written back to the API server."""
