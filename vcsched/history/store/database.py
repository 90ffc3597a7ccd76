"""Connects to the database and brings its schema up to date."""

from __future__ import annotations

import sqlite3

from alembic import command
from alembic.config import Config
from alembic.operations import Operations
from alembic.runtime.migration import MigrationContext
from sqlalchemy import Column, Engine, create_engine, event, inspect, make_url
from sqlalchemy.exc import ArgumentError, DBAPIError, SQLAlchemyError

from vcsched.formats import HISTORY, too_new
from vcsched.history.store.tables import OPTIONAL

_WRONG_URL = (
    "the database URL cannot be used; write sqlite:///PATH or postgresql://USER:PASSWORD@HOST/DATABASE,"
    " with special characters of the password percent-encoded"
)
_TIMEOUTS = {"connect_timeout": "5", "tcp_user_timeout": "30000", "keepalives_idle": "30"}


class UnusableDatabaseError(Exception):
    """The URL or the schema is wrong, so trying again cannot help."""


def engine_of(text: str) -> Engine:
    """Return the engine for a URL, without connecting. No error quotes the URL, which may have a password."""
    try:
        url = make_url(text.strip())
        backend = url.get_backend_name()
        # After an unescaped @, the rest of the password would be logged as the host.
        if backend in ("postgres", "postgresql") and text.count("@") <= 1:
            url = url.set(drivername="postgresql+psycopg", query={**_TIMEOUTS, **url.query})
            # A prepared statement would keep one plan for periods of all lengths.
            return create_engine(url, pool_pre_ping=True, connect_args={"prepare_threshold": None})
        if url.drivername != "sqlite" or url.database in (None, "", ":memory:"):
            raise UnusableDatabaseError(_WRONG_URL)
        engine = create_engine(url)
    except (ArgumentError, ValueError):
        raise UnusableDatabaseError(_WRONG_URL) from None
    event.listen(engine, "connect", _set_up_sqlite)
    event.listen(engine, "begin", lambda connection: connection.exec_driver_sql("BEGIN"))
    return engine


def _set_up_sqlite(connection: sqlite3.Connection, _: object) -> None:
    connection.isolation_level = None  # the driver's own transactions would not cover a migration
    connection.execute("PRAGMA journal_mode=WAL")  # readers do not block the writer


def migrate(engine: Engine) -> None:
    """Create or upgrade the schema in one transaction. Raises `UnusableDatabaseError` for a newer one."""
    with engine.begin() as connection:
        context = MigrationContext.configure(connection)
        found = context.get_current_revision()
        if found is not None and (flaw := too_new(int(found) if found.isdecimal() else found, HISTORY)):
            raise UnusableDatabaseError(f"the database cannot be used: {flaw}")
        config = Config(attributes={"connection": connection})
        config.set_main_option("script_location", f"{__package__}:migrations")
        command.upgrade(config, str(HISTORY))
        for column in OPTIONAL:
            if all(each["name"] != column.name for each in inspect(connection).get_columns(column.table.name)):
                Operations(context).add_column(column.table.name, Column(column.name, column.type))


def described(error: SQLAlchemyError) -> str:
    """Return the driver's message, without the statement and its values."""
    return str(error.orig if isinstance(error, DBAPIError) else error).partition("\n")[0]
