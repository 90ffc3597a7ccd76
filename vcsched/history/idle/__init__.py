"""Finds GPUs that are allocated but idle.

`dcgm` reads the GPUs' load, `meter` records the load, and `enforcer` warns and ends idle jobs.
"""
