"""Slurm's side of a job: its variables and notations, the resources of steps, and the tasks that a pod runs."""
