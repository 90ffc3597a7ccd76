"""Enforces the default and maximum run times of queues.

The module `runs` counts the time that a job has run, `limits` decides when the job is warned or stopped, and `stops`
ends its pods.
"""
