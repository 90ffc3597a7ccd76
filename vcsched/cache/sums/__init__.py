"""The tables of nodes and jobs, and the code that keeps their sums up to date."""
