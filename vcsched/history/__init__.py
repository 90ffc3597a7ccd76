"""The job history and usage accounting, which run in a process of their own.

`collect` turns watch events into records, `store` keeps the records in a database, and `server` answers queries about
them. Clients import only `answers`, the schemas of the replies, which loads no database library.
"""
