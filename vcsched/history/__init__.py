"""Job history and accounting, in a process of its own: `collect` watches, `store` has the database, `server` answers.

Clients import only `answers`, which loads no database library.
"""
