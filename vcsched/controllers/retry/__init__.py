"""Keeps disruptions, such as evictions and lost nodes, from using up the retries of Jobs that `submit` creates."""
