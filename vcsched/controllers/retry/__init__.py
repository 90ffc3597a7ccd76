"""The retries of the Jobs that `submit` creates."""
