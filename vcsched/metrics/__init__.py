"""The Prometheus metrics of the scheduler, its jobs and its queues. This package imports nothing else of vcsched."""
