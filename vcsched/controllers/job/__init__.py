"""The vcjob controller (spec 09 §1 to §8).

Only `controller`, `resources` and `defaults` send requests to the API server. The other modules do no I/O.
"""
