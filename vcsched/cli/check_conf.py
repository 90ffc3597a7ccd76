"""`vcsched check-conf FILE`: checks a scheduler configuration as the daemon would when it loads the file.

It reports all errors and warnings from loading (spec 02 §6.3). It also instantiates each plugin, to find arguments that
have the wrong type or that the plugin does not read.
"""

import json
from pathlib import Path
from typing import Any

import click
import yaml

from vcsched.answers.trials.conf_check import Report, arguments_of, check
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import OUTPUT
from vcsched.cli.shipped import ConfigurationPath
from vcsched.cli.text.user_files import read_configuration
from vcsched.client.notes import say
from vcsched.conf import compat
from vcsched.conf.findings import Finding
from vcsched.conf.sharing import missing_for_sharing
from vcsched.framework.registry import PluginLoadError, Registry
from vcsched.kube.printable import printable
from vcsched.reading import name_of

__all__ = ["check", "check_conf"]

_REFUSED = "; the daemon would refuse this file and keep the last good one"
_COLOURS = {"error": "red", "warning": "yellow"}


@click.command("check-conf", cls=Command)
@click.argument("file", type=ConfigurationPath(allow_dash=True))
@OUTPUT
@click.option("--plugins-dir", default="", help="Directory of custom plugins, as for the scheduler.")
def check_conf(file: Path, output: str, plugins_dir: str) -> None:
    """Check a scheduler configuration and report errors with their positions.

    FILE is a scheduler.conf, a ConfigMap, chart values or a HelmRelease with one, or `shipped`.

    Ends with status 0 if the scheduler would accept it, 1 if there is an error, and 2 if it cannot be read.
    It names the safeguards that are missing for teams that share a cluster, which are no errors.
    With -o wide it also lists the arguments of the plugins in the file, with type, default and meaning.

    \b
    Example:
      vcsched check-conf /etc/volcano/scheduler.conf
      kubectl get configmap -n volcano-system vcsched-scheduler-configmap -o yaml | vcsched check-conf -
    """
    registry, name = Registry(plugins_dir), name_of(str(file))
    try:
        registry.load_custom()
    except PluginLoadError as error:
        raise click.ClickException(str(error)) from None
    report = check(read_configuration(str(file)), registry)
    if output in ("table", "wide"):
        _print_table(name, report)
        if output == "wide" and report.is_good:
            _print_arguments(report, registry)
    else:
        data = [_plain(name, finding) for finding in report.findings]
        dump = json.dumps(data, indent=2) if output == "json" else yaml.safe_dump(data, sort_keys=False)
        click.echo(dump.rstrip())
    if not report.is_good:
        raise SystemExit(1)


def _sentence(finding: Finding) -> str:
    return finding.message + (_REFUSED if finding.refuses else "")


def _plain(file: str, finding: Finding) -> dict[str, Any]:
    return {
        "file": file,
        "line": finding.line,
        "column": finding.column,
        "severity": finding.severity,
        "message": _sentence(finding),
    }


def _print_table(file: str, report: Report) -> None:
    places = [f"{file}:{finding.line}:{finding.column}" for finding in report.findings]
    width = max(map(len, places), default=0)
    for at, finding in zip(places, report.findings, strict=True):
        severity = click.style(f"{finding.severity:<7}", fg=_COLOURS[finding.severity])
        click.echo(f"{at:<{width}}  {severity}  {printable(_sentence(finding))}")
    if report.configuration is None:
        return
    for switch in compat.SWITCHES:
        value = compat.differences(report.configuration.compatibility).get(switch.key)
        if value is not None:
            shown = str(value).lower() if isinstance(value, bool) else value
            click.echo(f"{file}: compatibility {switch.key} {shown}. {switch.why}")
    if not report.findings:
        plugins = sum(1 for _ in report.configuration.entries())
        click.echo(f"{file}: good, {len(report.configuration.actions)} actions, {plugins} plugins")
    if missing := list(missing_for_sharing(report.configuration)):
        say(f"{file}: if teams share this cluster:")
        for sentence in missing:
            say(f"  - {sentence}")


def _print_arguments(report: Report, registry: Registry) -> None:
    for entry in report.configuration.entries() if report.configuration is not None else ():
        declared = arguments_of(entry.name, registry)
        click.echo(f"\nplugin {printable(entry.name)}" + ("" if declared else " has no arguments"))
        for each in declared:
            default = f", default {each.shown_default}" if each.shown_default else ""
            click.echo(printable(f"  {each.key} ({each.type}{default})  {each.about}".rstrip()))
