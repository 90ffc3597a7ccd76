"""A job's pods, their progress and their logs, as the API server has them."""
