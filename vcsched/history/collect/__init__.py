"""Turns watch events into job records. `watches` sends the events to `tracker`, which uses the other modules."""
