"""`vcsched completion`: completion of commands and options, for shells and for kubectl."""

import sys

import click
from click.shell_completion import ShellComplete, get_completion_class

from vcsched.cli.main import main


@click.command(epilog='Example: eval "$(vcsched completion bash)"')
@click.argument("shell", type=click.Choice(["bash", "zsh", "fish"]))
def completion(shell: str) -> None:
    """Print the script that completes `vcsched` in a shell. `kubectl vcsched` is completed by kubectl's own."""
    completer = get_completion_class(shell)
    assert completer is not None
    click.echo(completer(main, {}, "vcsched", "_VCSCHED_COMPLETE").source())


def for_kubectl() -> None:
    """Print the completions of the command line for kubectl. This is the entry point of `kubectl_complete-vcsched`."""
    *words, begun = sys.argv[1:] or [""]
    found = ShellComplete(main, {}, "kubectl vcsched", "").get_completions(words, begun)
    plain = [each.value for each in found if each.type == "plain"]
    click.echo("\n".join([*plain, ":4" if len(plain) == len(found) else ":0"]))  # 4: do not offer files
