"""How `queues` and `explain` print a queue's caps on users, time limits and idle times."""

from typing import Any

from vcsched.kube import keys
from vcsched.model import queue_times

_CAPS = keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER
ORDER = [key.rpartition("/")[2] for key in (*_CAPS, *queue_times.KEYS)]
"""The names of a queue's settings, in the order of their table columns. A newer scheduler may report others too."""


def value_in(queue: str, setting: dict[str, Any]) -> str:
    """Return a setting's value as text. If the queue inherits the value, the text names the ancestor that sets it."""
    source = "" if setting["queue"] == queue else f" (from {setting['queue']})"
    return f"{setting['value']}{source}"
