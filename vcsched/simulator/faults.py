"""Alias of `vcsched.simulator.http.faults`, the injected faults of the embedded API server."""

from vcsched.simulator.http.faults import WATCH_ACTIONS, Action, Fault, Faults

__all__ = ["WATCH_ACTIONS", "Action", "Fault", "Faults"]
