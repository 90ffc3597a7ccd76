"""The measured load of nodes: `sources` asks a monitoring system, `poller` does so beside the sessions."""
