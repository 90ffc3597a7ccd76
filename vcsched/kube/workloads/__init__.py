"""Derives gangs from owners of pods, and from pod groups of APIs other than Volcano's (spec 10).

These are pure functions, which both the scheduler and `plan` use:

- `kinds` lists the supported kinds, and decodes an object into a `Workload`.
- `owners` and `groups` have one function for each kind, which describes an object's gang as an `outline.Outline`.
- `references` finds a pod's group and owners.
"""
