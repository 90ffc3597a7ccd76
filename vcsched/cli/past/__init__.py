"""The commands' client of the job history: time periods, paged queries, and the output of `jobs --all`."""
