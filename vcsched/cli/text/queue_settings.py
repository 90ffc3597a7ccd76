"""How `queues` and `explain` write the settings that are in force in a queue."""

from typing import Any

from vcsched.kube import keys
from vcsched.model import queue_times

_CAPS = keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER
ORDER = [key.rpartition("/")[2] for key in (*_CAPS, *queue_times.KEYS)]
"""The names of the settings in the order of their columns. A newer scheduler may know more."""


def value_in(queue: str, setting: dict[str, Any]) -> str:
    """Return a setting's value, with the ancestor that states it if that is not the queue itself."""
    source = "" if setting["queue"] == queue else f" (from {setting['queue']})"
    return f"{setting['value']}{source}"
