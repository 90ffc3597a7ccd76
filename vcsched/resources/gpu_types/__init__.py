"""GPU types: a resource column for each type, so that queues share and limit the types separately."""
