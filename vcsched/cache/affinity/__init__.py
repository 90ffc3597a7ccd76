"""Per-node pod counts for inter-pod affinity and topology spread constraints."""
