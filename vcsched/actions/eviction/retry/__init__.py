"""When a job that has evicted nothing searches again."""
