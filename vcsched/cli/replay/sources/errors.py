"""The exception for a replay's input that cannot be read."""


class SourceError(Exception):
    """The source of a replay cannot be read. The message says why, in one line."""
