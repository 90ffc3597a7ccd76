"""What the oracle knows: jobs, tasks, nodes and queues as plain objects, and the rules of quantities and selectors."""
