"""Parses the periods that users give, in the local time zone."""

import time
from datetime import datetime

import click

from vcsched.cli.common.options import Decorator, together
from vcsched.conf.duration import distance_s


def _unix_time(_: click.Context, __: click.Parameter, text: str) -> str:
    if (ago_s := distance_s(text)) is not None:
        return str(max(0.0, time.time() - ago_s))
    try:
        return text and str(max(0.0, datetime.fromisoformat(text).timestamp()))
    except ValueError, OverflowError:
        raise click.BadParameter(f"{text!r} is no time; write 12h, 7d, 2026-03-01 or 2026-03-01T09:00") from None


def period_options(since: str = "") -> Decorator:
    """Return the options `--since`, with this default, and `--until`. Their values are Unix times as text, or ""."""
    begins, ends = "Start of the period, such as 7d or 2026-03-01.", "End of the period; by default now."
    return together(
        click.option("--since", default=since, show_default=bool(since), callback=_unix_time, help=begins),
        click.option("--until", default="", callback=_unix_time, help=ends),
    )


def month_bounds(text: str) -> dict[str, str]:
    """Return the values of `--since` and `--until` for a calendar month, such as `2026-03`."""
    try:
        first = datetime.strptime(text, "%Y-%m").astimezone()
        following = datetime(first.year + first.month // 12, first.month % 12 + 1, 1).astimezone()
    except ValueError, OverflowError:
        raise click.BadParameter(f"{text!r} is no month; write 2026-03", param_hint="'--month'") from None
    return {"since": str(max(0.0, first.timestamp())), "until": str(max(0.0, following.timestamp()))}
