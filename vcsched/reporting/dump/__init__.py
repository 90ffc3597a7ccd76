"""The whole cluster state as a file or in the log, for people and tools; `dump` writes it."""
