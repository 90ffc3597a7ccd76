"""Creates the tables."""

from alembic import op
from sqlalchemy import JSON, BigInteger, Boolean, Column, Double, Index, Text

revision = "1"
down_revision = None


def upgrade() -> None:
    op.create_table(
        "jobs",
        Column("uid", Text, primary_key=True),
        *(Column(name, Text) for name in ("namespace", "kind", "name", "queue", "user", "state", "reason", "message")),
        *(Column(name, BigInteger) for name in ("priority", "exit_code", "pods", "min_member")),
        *(Column(name, Double) for name in ("submitted", "started", "resumed", "ended", "gpus", "cpus")),
        Column("limit_seconds", Double),
        Column("is_tracked", Boolean, index=True),
        *(Column(name, JSON) for name in ("labels", "roles", "notes", "progress")),
        Index("jobs_by_end", "ended", "submitted", "uid"),
        Index("jobs_by_namespace", "namespace", "ended", "submitted", "uid"),
        Index("jobs_by_name", "name", "namespace", "submitted"),
    )
    op.create_table(
        "runs",
        Column("uid", Text, primary_key=True),
        Column("job", Text, index=True),
        *(Column(name, Text) for name in ("namespace", "pod", "role", "node", "reason", "cause", "beneficiary")),
        *(Column(name, Double) for name in ("started", "ended", "gpus", "cpus", "evicted", "lost_since")),
        Column("exit_code", BigInteger),
        Column("is_tracked", Boolean, index=True),
        Index("runs_by_end", "ended"),
        Index("runs_by_namespace", "namespace", "ended"),
    )
    op.create_table(
        "gaps",
        Column("since", Double, primary_key=True, autoincrement=False),
        Column("until", Double),
        Column("cause", Text),
    )
    op.create_table("objects", Column("key", Text, primary_key=True), Column("body", JSON))
    op.create_table("namespaces", Column("name", Text, primary_key=True))
    op.create_table("coverage", Column("since", Double), Column("seen", Double))
    op.execute("INSERT INTO coverage VALUES (NULL, NULL)")
