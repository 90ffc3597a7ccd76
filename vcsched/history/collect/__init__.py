"""Turns what the API server shows into records: `watches` feeds the `tracker`, which uses the other modules."""
