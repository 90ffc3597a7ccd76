"""Gangs without a Volcano PodGroup (spec 10).

`membership` finds the gang of a pod, `podgroup` computes the PodGroup that the gang would have, and `gangs` keeps both
up to date. The rest of the scheduler sees an ordinary job, whose `derived` says that its PodGroup is not in the API.
"""
