"""`vcsched queue`: create, change, open, close and delete queues."""

from vcsched.cli.queue.command import queue

__all__ = ["queue"]
