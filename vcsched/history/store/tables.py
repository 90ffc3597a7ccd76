"""The current database schema. The module `records` explains the columns.

A change needs a new format version, and a file in `migrations/versions`.
"""

from sqlalchemy import JSON, BigInteger, Boolean, Column, Double, Index, MetaData, Table, Text, false, text

SCHEMA = MetaData()
_IS_EVICTED = text("evicted IS NOT NULL")

jobs = Table(
    "jobs",
    SCHEMA,
    Column("uid", Text, primary_key=True),
    *(Column(name, Text) for name in ("namespace", "kind", "name", "queue", "user", "state", "reason", "message")),
    *(Column(name, BigInteger) for name in ("priority", "exit_code", "pods", "min_member")),
    *(Column(name, Double) for name in ("submitted", "started", "resumed", "ended", "gpus", "cpus")),
    Column("limit_seconds", Double),
    Column("is_tracked", Boolean, index=True),
    *(Column(name, JSON) for name in ("labels", "roles", "notes", "progress")),
    Column("created", Double),
    Column("booked_since", Double, server_default="0"),
    Column("is_outside", Boolean, server_default=false()),
    Column("kept_output", Text),
    Index("jobs_by_end", "ended", "submitted", "uid"),
    Index("jobs_by_namespace", "namespace", "ended", "submitted", "uid"),
    Index("jobs_by_name", "name", "namespace", "submitted"),
)
runs = Table(
    "runs",
    SCHEMA,
    Column("uid", Text, primary_key=True),
    Column("job", Text, index=True),
    *(Column(name, Text) for name in ("namespace", "pod", "role", "node", "reason", "cause", "beneficiary")),
    *(Column(name, Double) for name in ("started", "ended", "gpus", "cpus", "evicted", "lost_since")),
    Column("exit_code", BigInteger),
    Column("is_tracked", Boolean, index=True),
    Column("gpu_type", Text),
    Column("task", BigInteger),
    Column("devices", JSON(none_as_null=True)),
    Column("last_lines", Text),
    Index("runs_by_end", "ended"),
    Index("evicted_runs_by_end", "ended", sqlite_where=_IS_EVICTED, postgresql_where=_IS_EVICTED),
    Index("runs_by_namespace", "namespace", "ended"),
)
bookings = Table(
    "bookings",
    SCHEMA,
    Column("job", Text, primary_key=True),
    Column("since", Double, primary_key=True),
    Column("until", Double),
    Column("queue", Text),
    Column("labels", JSON),
)
readings = Table(
    "readings",
    SCHEMA,
    Column("run", Text, primary_key=True),
    Column("since", Double, primary_key=True),
    *(Column(name, Double) for name in ("until", "busy_s", "idle_s", "idle_since", "warned", "notice_s", "stopped")),
    Index("readings_by_end", "until"),
)
"""The column `stopped` is no longer written. Release 0.5.0 has in it what is now in `idle_ends`."""
idle_ends = Table("idle_ends", SCHEMA, Column("job", Text), Column("task", BigInteger), Column("decided", Double))
gaps = Table(
    "gaps",
    SCHEMA,
    Column("since", Double, primary_key=True, autoincrement=False),
    Column("until", Double),
    Column("cause", Text),
)
objects = Table("objects", SCHEMA, Column("key", Text, primary_key=True), Column("body", JSON))
namespaces = Table("namespaces", SCHEMA, Column("name", Text, primary_key=True), Column("created", Double))
"""The namespaces that have jobs. A job from before the time `created` belongs to a deleted namespace of that name."""
coverage = Table("coverage", SCHEMA, Column("since", Double), Column("seen", Double))
"""A table of one row, with the start (`since`) and the end (`seen`) of the period that the records cover."""
