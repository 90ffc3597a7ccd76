"""Connects to the database and brings its schema up to date."""

import re
import shutil
import sqlite3
from contextlib import suppress
from pathlib import Path
from typing import Any

from alembic import command
from alembic.config import Config
from alembic.runtime.migration import MigrationContext
from sqlalchemy import URL, Connection, Engine, create_engine, event, make_url
from sqlalchemy.exc import ArgumentError, DBAPIError, SQLAlchemyError

from vcsched import reading
from vcsched.formats import HISTORY, too_new
from vcsched.history.store.encoding import escape_where_needed

_WRONG_URL = (
    "the database URL cannot be used; write sqlite:///PATH or postgresql://USER:PASSWORD@HOST/DATABASE,"
    " with special characters of the password percent-encoded"
)
_TIMEOUTS = {"connect_timeout": "5", "tcp_user_timeout": "30000", "keepalives_idle": "30"}
_SEVERAL_HOSTS = re.compile(r"(postgres[\w+]*://(?:[^@]*@)?)([^@/?]*,[^@/?]*)([^@]*)")


class UnusableDatabaseError(Exception):
    """The URL or the schema is wrong, so trying again cannot help."""


def engine_of(text: str) -> Engine:
    """Return the engine for a URL, without connecting. No error quotes the URL, which may have a password."""
    try:
        url = _url_of(text.strip())
        backend = url.get_backend_name()
        # After an unescaped @, the rest of the password would be logged as the host.
        if backend in ("postgres", "postgresql") and text.count("@") <= 1:
            query = {**_TIMEOUTS, **url.query, "client_encoding": "utf8"}
            if "," in ",".join(url.normalized_query.get("host", ())):
                query.setdefault("target_session_attrs", "read-write")  # or else a standby that comes first is taken
            url = url.set(drivername="postgresql+psycopg", query=query)
            # A prepared statement would keep one plan for periods of all lengths.
            engine = create_engine(url, pool_pre_ping=True, connect_args={"prepare_threshold": None})
            escape_where_needed(engine)
            return engine
        if url.drivername != "sqlite" or url.database in (None, "", ":memory:"):
            raise UnusableDatabaseError(_WRONG_URL)
        engine = create_engine(url)
    except ArgumentError, ValueError:
        raise UnusableDatabaseError(_WRONG_URL) from None
    event.listen(engine, "connect", _set_up_sqlite)
    event.listen(engine, "begin", lambda connection: connection.exec_driver_sql("BEGIN"))
    return engine


def engine_of_file(path: Path) -> Engine:
    """Return the engine for the database URL in a file. Raises `OSError` and `UnusableDatabaseError`.

    For PostgreSQL the file is read again for each new connection, so that a rotated password needs no restart.
    """
    engine = engine_of(reading.read_text(path, reading.MOST_BYTES, "replace"))

    def read_again(_dialect: object, _record: object, _args: object, params: dict[str, Any]) -> None:
        with suppress(OSError, UnusableDatabaseError):  # the earlier URL stays
            now = engine_of(reading.read_text(path, reading.MOST_BYTES, "replace"))
            if now.name == engine.name:
                params.update(engine.dialect.create_connect_args(now.url)[1])

    if engine.name == "postgresql":
        event.listen(engine, "do_connect", read_again)
    return engine


def used_part_of_volume(engine: Engine) -> float:
    """Return how much of the file system of an SQLite database is used, from 0 to 1; 0 for any other database."""
    if engine.name == "sqlite":
        with suppress(OSError, ZeroDivisionError):
            _, used, free = shutil.disk_usage(Path(engine.url.database or "").parent)
            return used / (used + free)
    return 0.0


def _url_of(text: str) -> URL:
    """Parse a database URL, including libpq's form for several servers, `HOST:PORT,HOST:PORT`.

    SQLAlchemy cannot parse that form, so the hosts and ports are moved into query parameters.
    """
    if (found := _SEVERAL_HOSTS.fullmatch(text)) is None:
        return make_url(text)
    url, servers = make_url(found[1] + found[3]), [make_url(f"postgresql://{each}") for each in found[2].split(",")]
    hosts = ",".join(each.host or "" for each in servers)
    ports = ",".join(str(each.port or url.query.get("port", 5432)) for each in servers)
    return url.update_query_dict({"host": hosts, "port": ports})


def _set_up_sqlite(connection: sqlite3.Connection, _: object) -> None:
    connection.isolation_level = None  # the driver's own transactions would not cover a migration
    connection.execute("PRAGMA journal_mode=WAL")  # readers do not block the writer


def migrate(engine: Engine) -> None:
    """Create or upgrade the schema in one transaction. Raises `UnusableDatabaseError` if the schema is too new."""
    with engine.begin() as connection:
        command.upgrade(_alembic(connection), str(HISTORY))


def allow_rollback(engine: Engine) -> None:
    """Mark the database as format 1, which every release opens. Nothing is removed, and `migrate` undoes it.

    Later formats only add tables and columns, which an earlier release ignores.
    """
    with engine.begin() as connection:
        if MigrationContext.configure(connection).get_current_revision() is None:
            raise UnusableDatabaseError("the database has no history; check its URL")
        command.stamp(_alembic(connection), "1")


def _alembic(connection: Connection) -> Config:
    """Return Alembic's configuration for a database. Raises `UnusableDatabaseError` if its schema is too new."""
    found = MigrationContext.configure(connection).get_current_revision()
    if found is not None and (flaw := too_new(int(found) if found.isdecimal() else found, HISTORY)):
        raise UnusableDatabaseError(f"the database cannot be used: {flaw}")
    config = Config(attributes={"connection": connection})
    config.set_main_option("script_location", f"{__package__}:migrations")
    return config


def described(error: SQLAlchemyError) -> str:
    """Return the driver's message, without the statement and its values."""
    return str(error.orig if isinstance(error, DBAPIError) else error).partition("\n")[0]
