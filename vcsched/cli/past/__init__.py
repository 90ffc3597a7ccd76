"""The client of the job history: periods, paged questions, and the list of `jobs --all`."""
