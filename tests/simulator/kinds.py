"""The kinds that the simulator's definitions serve."""

KINDS = [
    "Command", "CronJob", "HyperNode", "Job", "JobFlow", "JobTemplate", "NamespaceQueue", "NodeShard", "Numatopology",
    "PodGroup", "Queue",
]  # fmt: skip
