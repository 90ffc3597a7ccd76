"""Slurm's notation for a length of time."""

import re

_TIME = re.compile(r"(?:([0-9]{1,5})-)?([0-9]{1,7})(?::([0-9]{1,5}))?(?::([0-9]{1,5}))?")


def seconds_in(text: str) -> int | None:
    """Read MINUTES, MINUTES:SECONDS, HOURS:MINUTES:SECONDS or DAYS-HOURS[:MINUTES[:SECONDS]].

    Return 0 for no limit, and None for another text.
    """
    if text.lower() in ("-1", "infinite", "unlimited"):
        return 0
    if not (found := _TIME.fullmatch(text)):
        return None
    days, first, second, third = (int(each or 0) for each in found.groups())
    return days * 86400 + first * 3600 + second * 60 + third if found[1] or found[4] else first * 60 + second


def time_text(seconds: int) -> str:
    """Return [DAYS-]HOURS:MINUTES:SECONDS."""
    days, rest = divmod(seconds, 86400)
    return f"{days}-" * bool(days) + f"{rest // 3600:02}:{rest // 60 % 60:02}:{rest % 60:02}"
