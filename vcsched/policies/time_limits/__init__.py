"""The default and maximum run times of queues: `runs` counts, `limits` decides, and `stops` ends pods."""
