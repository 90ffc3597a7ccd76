"""Writes the whole cluster state to a file or the log, for people and tools. The entry points are in `dump`."""
