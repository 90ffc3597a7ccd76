"""Chooses victims for a whole gang at once: for `gangpreempt`, `gangreclaim`, and every job with a topology.

`planner` chooses the domain and compares plans. In a domain, `offers` lists what may be evicted, `slots` counts what
that would free, and `selection` proposes sets of victims. `reference` is Volcano's search.
"""
