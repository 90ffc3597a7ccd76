"""Lets a PostgreSQL database that is not UTF8 take any text.

The server refuses a whole statement if it cannot convert one character. So such characters are escaped, in the same way
for stored texts and for search terms. JSON is written as ASCII, and needs no escaping.
"""

import codecs
import logging
from typing import Any

from sqlalchemy import Engine, event

log = logging.getLogger(__name__)


def escape_where_needed(engine: Engine) -> None:
    """Make an engine escape its parameters if its first connection shows an encoding other than UTF8."""
    codec = ""

    @event.listens_for(engine, "connect", once=True)
    def connected(connection: Any, _: object) -> None:
        nonlocal codec
        if (encoding := connection.info.parameter_status("server_encoding")) != "UTF8":
            codec = _codec_of(encoding)
            log.warning("the database has the encoding %s, not UTF8; characters that it lacks are escaped", encoding)

    @event.listens_for(engine, "before_cursor_execute", retval=True, named=True)
    def executing(statement: str, parameters: Any, **_: object) -> tuple[str, Any]:
        return statement, _escaped(parameters, codec) if codec else parameters


def _codec_of(encoding: str) -> str:
    """Return a Python codec that encodes only characters that the database can store."""
    if encoding == "SQL_ASCII":  # it stores any bytes
        return "utf-8"
    if encoding.startswith("EUC"):  # Python's tables may differ from the server's
        return "ascii"
    try:
        return codecs.lookup(encoding.replace("WIN", "cp").replace("KOI8", "koi8_")).name
    except LookupError:
        return "ascii"


def _escaped(value: Any, codec: str) -> Any:
    if isinstance(value, str):
        return value.encode(codec, "backslashreplace").decode(codec)
    if isinstance(value, dict):
        return {name: _escaped(each, codec) for name, each in value.items()}
    return [_escaped(each, codec) for each in value] if isinstance(value, list | tuple) else value
