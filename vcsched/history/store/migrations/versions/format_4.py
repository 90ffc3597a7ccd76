"""Adds the last lines of a pod's log, and the place where a job keeps its output."""

from sqlalchemy import Column, Text

from vcsched.history.store.migrations.columns import add_columns

revision = "4"
down_revision = "3"


def upgrade() -> None:
    add_columns("jobs", Column("kept_output", Text))
    add_columns("runs", Column("last_lines", Text))
