"""The types of options that take a duration, in the notations of `conf.duration`."""

import math
from typing import Any, override

import click

from vcsched.conf.duration import duration_s


def whole_seconds(text: str) -> int:
    """Return a duration of at least a second, rounded up. Raises `click.BadParameter`."""
    if not 1 <= (seconds := duration_s(text) or 0) < 2**31:
        raise click.BadParameter(f"{text!r} is no length of time; write 30m, 2d, 01:30:00 or 1-12:00:00")
    return math.ceil(seconds)


class Seconds(click.FloatRange):
    """The type of an option that takes a number of seconds or a duration."""

    name = "duration"

    @override
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        seconds = duration_s(str(value))
        return super().convert(value if seconds is None else seconds, param, ctx)
