"""Real operators against vcsched on a real API server: `make operators-test`."""
