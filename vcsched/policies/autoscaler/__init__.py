"""Tracks the cluster's node autoscaler, and creates the dummy pods that ask it for nodes."""
