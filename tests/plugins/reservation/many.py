"""The configuration of the tests with many reservations."""

CONF = """
actions: "allocate"
tiers:
- plugins: [{name: priority}, {name: gang}, {name: reservation, arguments: {after: 1m, starving-after: 1m}}]
- plugins: [{name: predicates}]
"""
