"""Adds bookings, the creation times of jobs and namespaces, devices by resource, and pods outside queues.

No job or run is rewritten. Any of these parts may exist already: releases 0.4.0 and 0.5.0 add two columns without
raising the format, and `allow_rollback` lowers the format without removing anything.
"""

from alembic import op
from sqlalchemy import JSON, BigInteger, Boolean, Column, Double, Text, false, inspect, text

from vcsched.history.store.migrations.columns import add_columns

revision = "3"
down_revision = "2"


def upgrade() -> None:
    add_columns("jobs", Column("created", Double), Column("booked_since", Double, server_default="0"))
    add_columns("jobs", Column("is_outside", Boolean, server_default=false()))
    add_columns("runs", Column("gpu_type", Text), Column("task", BigInteger), Column("devices", JSON))
    add_columns("namespaces", Column("created", Double))
    is_evicted = text("evicted IS NOT NULL")
    op.create_index(
        "evicted_runs_by_end",
        "runs",
        ["ended"],
        sqlite_where=is_evicted,
        postgresql_where=is_evicted,
        if_not_exists=True,
    )
    op.create_table(
        "bookings",
        Column("job", Text, primary_key=True),
        Column("since", Double, primary_key=True),
        Column("until", Double),
        Column("queue", Text),
        Column("labels", JSON),
        if_not_exists=True,
    )
    # An earlier release lets jobs expire without their bookings.
    op.execute("DELETE FROM bookings WHERE NOT EXISTS (SELECT 1 FROM jobs WHERE jobs.uid = bookings.job)")
    if not inspect(op.get_bind()).has_table("idle_ends"):
        op.create_table("idle_ends", Column("job", Text), Column("task", BigInteger), Column("decided", Double))
        op.execute(
            "INSERT INTO idle_ends SELECT DISTINCT job, task, stopped FROM runs JOIN readings ON run = uid"
            " WHERE stopped IS NOT NULL"
        )
