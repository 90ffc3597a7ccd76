"""Asks a scheduler at an address, as a command with --daemon does."""

from vcsched.client.access import asking
from vcsched.client.access.connection import Connection, using


def ask(daemon, token, *question):
    with using(Connection(daemon=daemon, token=token)):
        return asking.ask(*question)
