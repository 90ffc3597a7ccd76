"""Finds a pod's gang from the pod's owners, and computes the PodGroup of that gang.

Both the scheduler and the history use this package.
"""
