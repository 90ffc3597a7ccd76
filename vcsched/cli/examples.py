"""`vcsched examples`: the manifests and plugins that come with the package."""

from difflib import get_close_matches

import click

from vcsched.cli.shipped import CONFIGURATION, EXAMPLES, WORD


@click.command(epilog="Example: vcsched examples pytorch | kubectl apply -f -")
@click.argument("name", required=False)
def examples(name: str | None) -> None:
    """List the examples, or print one. `shipped` is the scheduler configuration that the chart installs."""
    files = {path.stem: path for path in sorted(EXAMPLES.rglob("*")) if path.suffix in (".yaml", ".py")}
    files[WORD] = CONFIGURATION
    if name is None:
        click.echo("\n".join(files))
    elif name in files:
        click.echo(files[name].read_text(), nl=False)
    else:
        close = "".join(f"; did you mean {each}?" for each in get_close_matches(name, files, 1))
        raise click.ClickException(f"there is no example {name!r}{close or '; `vcsched examples` lists them'}")
