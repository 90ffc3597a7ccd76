"""The measured load of nodes. `sources` queries a monitoring system, and `poller` does that in the background."""
