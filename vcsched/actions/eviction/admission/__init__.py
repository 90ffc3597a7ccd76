"""Whether a job that lacks resources is admitted, because evictions could free them."""
