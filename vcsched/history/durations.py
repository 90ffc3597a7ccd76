"""Durations as the history's tables and timelines write them."""

_UNITS_S = {"d": 86400, "h": 3600, "m": 60, "s": 1}


def length(seconds: float) -> str:
    """Return a duration in its two largest units, such as `1h30m`."""
    left, parts = max(0, round(seconds)), list[str]()
    for unit in "dhms":
        count, left = divmod(left, _UNITS_S[unit])
        if count or parts:
            parts.append(f"{count}{unit}" if count else "")
    return "".join(parts[:2]) or "0s"
