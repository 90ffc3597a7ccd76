"""Gangs whose pods are created in stages.

`placeholders` keeps a task for each pod that is still to come. `templates` predicts these pods for the workloads of
operators, and `rollouts` for Deployments.
"""
