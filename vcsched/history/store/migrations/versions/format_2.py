"""Adds the readings of GPUs. The table exists already in a database that was marked as format 1 again."""

from alembic import op
from sqlalchemy import Column, Double, Text

revision = "2"
down_revision = "1"


def upgrade() -> None:
    op.create_table(
        "readings",
        Column("run", Text, primary_key=True),
        Column("since", Double, primary_key=True),
        *(Column(name, Double) for name in ("until", "busy_s", "idle_s", "idle_since", "warned", "notice_s")),
        Column("stopped", Double),
        if_not_exists=True,
    )
    op.create_index("readings_by_end", "readings", ["until"], if_not_exists=True)
    # An earlier release lets runs expire without their readings.
    op.execute("DELETE FROM readings WHERE NOT EXISTS (SELECT 1 FROM runs WHERE runs.uid = readings.run)")
