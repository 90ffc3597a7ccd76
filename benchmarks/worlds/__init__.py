"""Seven workloads that are unlike the campus, played in memory with the configuration in deploy/."""
