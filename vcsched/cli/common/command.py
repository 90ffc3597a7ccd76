"""The class of the commands that call `vcsched.client`."""

from functools import partial
from typing import Any, override

import click

from vcsched.cli.common.options import connection_of
from vcsched.client.access.connection import using
from vcsched.client.errors import Error, InvalidError, UsageError
from vcsched.client.notes import notes_to


class WrongUseError(click.ClickException):
    """The arguments or the input are invalid."""

    exit_code = 2


class Command(click.Command):
    """A command that gives the client its connection options, and prints the client's notes and errors on stderr."""

    @override
    def invoke(self, ctx: click.Context) -> Any:
        try:
            with using(connection_of(ctx)), notes_to(partial(click.echo, err=True)):
                return super().invoke(ctx)
        except UsageError as error:
            raise click.UsageError(error.message, ctx) from None
        except Error as error:
            raise (WrongUseError if isinstance(error, InvalidError) else click.ClickException)(error.message) from None


class Group(click.Group):
    command_class = Command
