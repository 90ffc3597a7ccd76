"""Decides when a job searches for victims again after a search that evicted nothing."""
