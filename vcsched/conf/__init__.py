"""Reads and validates scheduler.conf, and tracks which configuration is in force. It does not depend on sessions.

`reader` parses a text into a `Configuration`, `loader` keeps the last valid one, and `advice` reports doubtful
settings.
"""
