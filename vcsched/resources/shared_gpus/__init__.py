"""Shared GPUs and NPUs: tracks the cards of each node and the pods' shares of them, and chooses cards for new pods."""
