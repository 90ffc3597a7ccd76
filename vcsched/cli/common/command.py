"""The class of the commands that call `vcsched.client`."""

from collections.abc import Iterator
from contextlib import contextmanager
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
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        with _translated(ctx):
            return super().parse_args(ctx, args)

    @override
    def invoke(self, ctx: click.Context) -> Any:
        with _translated(ctx), using(connection_of(ctx)), notes_to(partial(click.echo, err=True)):
            return super().invoke(ctx)


@contextmanager
def _translated(ctx: click.Context) -> Iterator[None]:
    try:
        yield
    except UsageError as error:
        raise click.UsageError(error.message, ctx) from None
    except Error as error:
        raise (WrongUseError if isinstance(error, InvalidError) else click.ClickException)(error.message) from None


class Group(click.Group):
    command_class = Command
