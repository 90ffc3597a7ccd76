"""Tests of many packages together, and runs of the whole system."""
