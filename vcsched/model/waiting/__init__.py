"""State of pending jobs and pods: their retry conditions, why they are pending, and what was last reported."""
