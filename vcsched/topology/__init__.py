"""The network topology of a session: which pods of a job belong in one domain, and which domain they are in."""
