"""Waits for jobs, and determines their results."""
