"""Turns the description of a job, a `JobSpec`, into Kubernetes objects, checks them and creates them.

`submission` has the steps in their order.
"""
