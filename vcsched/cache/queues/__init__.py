"""Which queues exist for a namespace, and which of them its jobs may use."""
