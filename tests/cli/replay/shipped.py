"""The chart's configuration, for replays."""

from pathlib import Path

SHIPPED = (Path(__file__).parents[3] / "deploy" / "volcano-scheduler.conf").read_text()
