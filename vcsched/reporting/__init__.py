"""Status reporting: why a job is pending, and the status of its PodGroup."""
