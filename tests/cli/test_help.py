"""The help texts of the commands."""

import click

from vcsched.cli.main import main


def test_no_two_options_of_a_command_have_the_same_help():
    context = click.Context(main)
    for name in main.list_commands(context):
        options = [each for each in main.get_command(context, name).params if isinstance(each, click.Option)]
        texts = [option.help for option in options if option.help]
        assert sorted(texts) == sorted(set(texts)), name
