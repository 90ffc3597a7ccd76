"""Checks a scheduler configuration.

The findings come from loading the configuration, and from each plugin's check of its own arguments.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from vcsched.conf.advice import advise
from vcsched.conf.arguments import Argument, Arguments
from vcsched.conf.configuration import Configuration, PluginEntry
from vcsched.conf.findings import ConfigurationError, Finding, did_you_mean
from vcsched.conf.reader import parse
from vcsched.framework.registry import Registry


@dataclass(frozen=True, slots=True)
class Report:
    """The findings about one configuration text, and the parsed configuration if it can be used."""

    findings: tuple[Finding, ...]
    configuration: Configuration | None

    @property
    def is_good(self) -> bool:
        """Whether there is no error; warnings do not count."""
        return not any(finding.severity == "error" for finding in self.findings)


def check(text: str, registry: Registry) -> Report:
    """Run all checks of a configuration text that need no cluster."""
    try:
        configuration = parse(text, registry.action_names(), registry.plugin_names())
    except ConfigurationError as error:
        return Report(error.findings, None)
    found = [*configuration.findings]
    for entry in configuration.entries():
        if entry.name in registry.plugin_names():
            found += _of_arguments(entry, registry)
    return Report(tuple(sorted(found, key=lambda finding: finding[:2])), configuration)


def _of_arguments(entry: PluginEntry, registry: Registry) -> Iterator[Finding]:
    reported: list[tuple[str, str]] = []
    arguments = entry.arguments.reported_to(lambda key, sentence: reported.append((key, sentence)))
    name_at = entry.places.get("name", (1, 1))
    try:
        registry.build_plugin(entry.name, arguments)
    except Exception as error:  # a custom plugin may raise anything
        message = f"plugin {entry.name} cannot be made: {type(error).__name__}: {error}"
        yield Finding(*name_at, "error", message)
        return
    for key, sentence in reported:
        yield Finding(*entry.places.get(f"arguments.{key}", name_at), "warning", sentence)
    asked = arguments.asked()
    for key in arguments.unasked():
        message = f'plugin {entry.name}: argument "{key}" is not one it reads{did_you_mean(key, asked)}'
        yield Finding(*entry.places.get(f"arguments.{key.partition(': ')[0]}", name_at), "warning", message)


def arguments_of(plugin: str, registry: Registry) -> tuple[Argument, ...]:
    """Return the arguments that a plugin declares, each with type, default and meaning."""
    arguments = Arguments(report=lambda _key, _sentence: None)
    registry.build_plugin(plugin, arguments)
    return arguments.declared()


def as_meant(text: str, registry: Registry) -> Configuration:
    """Parse a scheduler configuration for a trial, more strictly than the daemon does.

    Raises `ValueError` if the daemon would refuse the text, and also if it would ignore a part, such as a misspelt key.
    The trial would otherwise simulate a configuration that the user did not mean. Warnings that are only advice are
    accepted.
    """
    report = check(text, registry)
    advice: set[Finding] = set()
    if report.configuration is not None:
        advice.update(advise(report.configuration, registry.action_names(), registry.plugin_names()))
    found = [each for each in report.findings if each.severity == "error" or each not in advice]
    if found or report.configuration is None:
        first = min(found, key=lambda each: each.severity != "error")
        more = f" (and {len(found) - 1} more; see vcsched check-conf)" if found[1:] else ""
        raise ValueError(f"line {first.line}, column {first.column}: {' '.join(first.message.split())}{more}")
    return report.configuration
