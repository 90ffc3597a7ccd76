"""The steps of a session, one module each, which run in the configured order (spec 04).

An action has a `name` and `execute(ssn)`. The actions share `placement`, which finds nodes for a gang, and `eviction`,
which finds victims.
"""
