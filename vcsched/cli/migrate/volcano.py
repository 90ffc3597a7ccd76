"""Migration from Volcano.

Queues stay unchanged, and scheduler.conf only gains the switches that these need. So this module mostly reports which
settings behave differently in vcsched.
"""

from collections.abc import Sequence

import msgspec

from vcsched.answers.trials.conf_check import check
from vcsched.cli.migrate import volcano_chart, volcano_conf
from vcsched.cli.migrate.model import Migration, Obj, Source, of_kind
from vcsched.conf import compat
from vcsched.daemon.options.flags import doubts, parse_options
from vcsched.daemon.options.pflag import FlagError, HelpWanted
from vcsched.framework.registry import Registry
from vcsched.kube import keys

GROUP = keys.SCHEDULING_GROUP
SCHEDULER = "volcano"

_LAST_APPLIED = keys.LAST_APPLIED


class _Resources(msgspec.Struct):
    limits: Obj = {}


class _Container(msgspec.Struct):
    command: list[str] = []
    args: list[str] = []
    resources: _Resources = msgspec.field(default_factory=_Resources)


class _PodSpec(msgspec.Struct):
    containers: list[_Container] = []


def is_present(sources: Sequence[Source]) -> bool:
    """Return whether there is a queue, a configuration or chart values of Volcano.

    If the only configuration found is vcsched's own ConfigMap, the queues count as vcsched's, not Volcano's.
    """
    configurations = [source for source, _ in _configurations(sources)]
    if configurations and all(
        source.kind == "ConfigMap" and source.name.startswith("vcsched") for source in configurations
    ):
        return False
    return bool(of_kind(sources, GROUP, "Queue") or configurations or any(map(volcano_chart.is_values, sources)))


def translate(sources: Sequence[Source]) -> Migration:
    """Return Volcano's own queues and configuration, with what vcsched does differently."""
    migration = Migration()
    migration.queues = [_copy(queue) for queue in of_kind(sources, GROUP, "Queue") if queue.name != "root"]
    migration.note_unknown(sources, GROUP, ("Queue", "NamespaceQueue", "PodGroup"))
    for source in filter(volcano_chart.is_values, sources):
        volcano_chart.carry_over(source, migration)
    _take_configuration(sources, migration)
    volcano_conf.add_switches(of_kind(sources, GROUP, "Queue"), migration)
    for source in of_kind(sources, "apps", "Deployment"):
        if source.at("metadata", "labels", "app") == "volcano-scheduler":
            _note_flags(source, migration)
    for source in of_kind(sources, "", "ConfigMap"):
        if "source: ufm" in str(source.at("data", "volcano-controller.conf")):
            migration.note(source, "vcsched's controllers discover HyperNodes from node labels only, not from ufm")
    text = "the scheduler follows it, but vcsched has no sharding controller; keep Volcano's, or write it yourself"
    migration.note_workloads(sources, lambda each: each.kind == "NodeShard", text)
    return migration


def _configurations(sources: Sequence[Source]) -> list[tuple[Source, str]]:
    found = []
    for source in sources:
        if source.kind == "file" and (source.at("actions") or source.at("tiers")):
            found.append((source, source.at("text")))
        elif volcano_chart.is_values(source) and (text := volcano_chart.configuration(source)):
            found.append((source, text))
        elif source.kind == "ConfigMap":
            data = source.read(Obj, "data")
            found += [(source, str(data[key])) for key in data if key.endswith(".conf") and "scheduler" in key]
    return found


def _take_configuration(sources: Sequence[Source], migration: Migration) -> None:
    found = _configurations(sources)
    if not found:
        migration.note("scheduler.conf", "is not in the input, so the default of Volcano's chart is written")
        has_namespace_queues = migration.values.get("namespace_queue_enable")
        migration.configuration = volcano_conf.FOR_NAMESPACE_QUEUES if has_namespace_queues else volcano_conf.DEFAULT
        return
    (source, migration.configuration), *others = found
    for other, _ in others:
        migration.note(other, f"is left out; {source} is used")
    report = check(migration.configuration, Registry())
    for finding in report.findings:
        refusal = "; vcsched refuses the file until this is corrected" if finding.refuses else ""
        migration.note(source, f"line {finding.line}: {finding.message}{refusal}")
    if report.configuration is not None and report.configuration.compatibility.profile != "reference":
        migration.note(source, f"up to {len(compat.SWITCHES)} rules decide differently on purpose "
                       "(docs/reference/differences.md); "
                       "`compatibility: {profile: reference}` gives Volcano's")  # fmt: skip


def _note_flags(source: Source, migration: Migration) -> None:
    for container in source.read(_PodSpec, "spec", "template", "spec").containers[:1]:
        program, *words = *(container.command or [""]), *container.args
        if program.endswith("sh"):
            migration.note(source, "a shell starts it, so its arguments are not checked; pass them to vcsched yourself")
            return
        try:
            options, _ = parse_options(words)
        except (FlagError, HelpWanted) as error:
            migration.note(source, f"vcsched would not start with its arguments: {error}")
            return
        for doubt in doubts(options):
            migration.note(source, doubt)
        if not options.leader_elect:
            migration.note(source, "runs without a lease, so it must be stopped before vcsched starts")
        if options.plugins_dir:
            migration.note(source, "Go plugins in --plugins-dir must be rewritten in Python (docs/extend/plugins.md)")
        if limit := container.resources.limits.get("memory"):
            migration.note(source, f"its memory limit of {limit} may be too small (docs/tasks/install.md#sizes)")


def _copy(queue: Source) -> Obj:
    """Return a Queue's manifest without its status and the metadata that the API server and kubectl have added."""
    annotations = {
        key: text for key, text in queue.read(Obj, "metadata", "annotations").items() if key != _LAST_APPLIED
    }
    metadata = {"name": queue.name, "labels": queue.read(Obj, "metadata", "labels"), "annotations": annotations}
    return {
        "apiVersion": queue.body["apiVersion"],
        "kind": "Queue",
        "metadata": {key: value for key, value in metadata.items() if value},
        "spec": queue.read(Obj, "spec"),
    }
