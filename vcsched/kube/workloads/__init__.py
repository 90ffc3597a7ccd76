"""Turns owners of pods, and groups of other APIs, into gangs (spec 10). Pure functions, for the scheduler and `plan`.

`kinds` lists the kinds and reads an object into a `Workload`. `owners` and `groups` have the rule of each kind, in
terms of `outline`. `references` finds the objects that a pod names.
"""
