"""A trace of node faults, played in virtual time under large gangs and small jobs."""
