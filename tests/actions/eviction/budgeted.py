"""The configuration of the tests of the search budget."""

PREEMPT = """
actions: enqueue, allocate, preempt
tiers:
- plugins: [{name: priority}, {name: gang, enablePreemptable: false}, {name: predicates}]
"""
