"""Prints an answer in the format that `--output` names."""

import json
from collections.abc import Callable, Iterable
from typing import Any

import click
import yaml

from vcsched.kube.printable import printable, printable_lines


def show(answer: Any, output: str, lines: Callable[[Any, bool], Iterable[str]]) -> None:
    """Print an answer in an output format. `lines(answer, is_wide)` renders the table formats."""
    if output == "json":
        click.echo(printable_lines(json.dumps(answer, indent=2, ensure_ascii=False)))
    elif output == "yaml":
        click.echo(yaml.safe_dump(answer, sort_keys=False, allow_unicode=True).rstrip())
    else:
        try:
            click.echo("\n".join(map(printable, lines(answer, output == "wide"))))
        except KeyError as error:
            text = f"the scheduler is of another version, and its answer lacks {error}; use -o yaml, or upgrade it"
            raise click.ClickException(text) from None
