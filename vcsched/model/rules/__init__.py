"""Kubernetes' rules on where a pod may run, as pure functions, with one file for each concept."""
