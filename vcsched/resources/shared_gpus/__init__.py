"""Shared devices: the cards of each node, who holds what of them, and which of them a pod would get."""
