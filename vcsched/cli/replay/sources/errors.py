"""What every source raises."""


class SourceError(Exception):
    """The source of a replay cannot be read. The message says why, in one line."""
