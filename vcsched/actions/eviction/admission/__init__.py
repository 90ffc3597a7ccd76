"""Decides whether to admit a job that lacks resources, on the grounds that evictions could free them."""
