"""How `queues` and `explain` write the settings that are in force in a queue."""

from __future__ import annotations

from typing import Any


def value_in(queue: str, setting: dict[str, Any]) -> str:
    """Return a setting's value, with the ancestor that states it if that is not the queue itself."""
    source = "" if setting["queue"] == queue else f" (from {setting['queue']})"
    return f"{setting['value']}{source}"
