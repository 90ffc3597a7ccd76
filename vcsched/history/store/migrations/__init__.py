"""Alembic's scripts. A revision is named by the format that it leads to (`formats.HISTORY`)."""
