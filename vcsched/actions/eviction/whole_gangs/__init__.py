"""Chooses victims for a whole gang at once: for `gangpreempt`, `gangreclaim`, and every job with a topology.

- `planner` chooses the topology domain, and compares the plans.
- `in_domain` finds the cheapest plan in one domain, with the help of the next three modules.
- `offers` lists the single pods and whole jobs that may be evicted.
- `slots` counts how many of the gang's pods would fit without them.
- `selection` proposes sets of victims.
- `reference` is Volcano's search.
"""
