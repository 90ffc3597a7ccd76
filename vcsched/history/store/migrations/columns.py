"""Adds the columns that a table lacks. `allow_rollback` lowers the format without removing any."""

from typing import Any

from alembic import op
from sqlalchemy import Column, inspect


def add_columns(table: str, *columns: Column[Any]) -> None:
    present = {each["name"] for each in inspect(op.get_bind()).get_columns(table)}
    for column in columns:
        if column.name not in present:
            op.add_column(table, column)
