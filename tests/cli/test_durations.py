"""One notation of durations in all commands."""

import time

import click
import pytest
from click.testing import CliRunner

from vcsched.cli import maintenance, record
from vcsched.cli.main import main
from vcsched.client.submit.options import spec_from
from vcsched.conf.duration import duration_s


def parsed(line):
    name, *words = line.split()
    return main.get_command(None, name).make_context(name, words).params


@pytest.mark.parametrize("text", ["36h", "1.5d", "1d12h", "36:00:00", "1-12", "1-12:00", "1-11:59:60", "129600000ms"])
def test_every_command_reads_every_notation(text, monkeypatch):
    monkeypatch.setattr(record, "ask", lambda *asked, **_: {"file": asked[1]["seconds"]})
    start, end = maintenance._window("now", text)

    assert spec_from({"time": [text]}).time_s == round(end - start) == 129_600
    assert parsed(f"top --every {text}")["every"] == 129_600
    assert "to 129600 on" in CliRunner().invoke(main, f"record --for {text}").output


@pytest.mark.parametrize("text", ["30", "1:30", "-1h", "1day", "d", "", "2026-03", "9" * 400 + "d"])
def test_what_is_ambiguous_or_no_duration_is_not_read(text):
    assert duration_s(text) is None


def test_a_time_of_day_or_a_day_of_the_year_is_not_taken_for_a_distance(monkeypatch):
    monkeypatch.setattr(time, "time", lambda: 100_000.0)

    assert float(parsed("jobs --since 1-00:00:00")["since"]) == 13_600
    for text in ("08:00:00", "12-24"):
        with pytest.raises(click.BadParameter):
            parsed(f"jobs --since {text}")
