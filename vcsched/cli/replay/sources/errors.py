"""What every source raises."""


class SourceError(Exception):
    """A source that cannot be read, and why, in one line."""
