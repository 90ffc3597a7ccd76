"""Finds why a job waits or how it has ended, and puts that into lines."""
