"""The controllers as a process, under their own role, on a real API server."""
