"""The queue model: the tree of queues, their limits and shares, and what a job demands of them."""
