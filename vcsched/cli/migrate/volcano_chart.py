"""The values of Volcano's Helm chart: which of them mean the same in vcsched's chart, and which are dropped."""

import yaml

from vcsched.cli.migrate.model import Migration, Obj, Source
from vcsched.cli.text.user_files import CHART_CONFIGURATION

_OF_PODS = ("affinity", "tolerations", "ns", "sc")
_OF_BOTH = (
    *_OF_PODS,
    "main_csc",
    "labels",
    "podLabels",
    "log_level",
    "metrics_enable",
    "kube_api_qps",
    "kube_api_burst",
)
CARRIED_OVER = frozenset((
    *(f"default_{key}" for key in (*_OF_PODS, "csc")),
    *(f"{component}_{key}" for component in ("scheduler", "controller") for key in _OF_BOTH),
    "admission_root_queue_protection_enable", "namespace_queue_enable",
    "common_labels", "controller_config_override", "controller_worker_threads",
    "scheduler_feature_gates", "scheduler_name", "scheduler_pprof_enable", "scheduler_schedule_period",
))  # fmt: skip
"""The keys under `custom` in Volcano's chart that mean the same in vcsched's chart.

Images, resource sizes, ports, probes and component switches are not among them, because they describe Volcano's
own processes.
"""


def is_values(source: Source) -> bool:
    """Return whether a file has values of Volcano's chart."""
    return source.kind == "file" and is_custom(source.at("custom"))


def is_custom(custom: object) -> bool:
    """Return whether a value is the section `custom` of Volcano's chart."""
    return isinstance(custom, dict) and any(
        key in CARRIED_OVER or str(key).startswith(("scheduler_", "controller_", "admission_")) for key in custom
    )


def configuration(source: Source) -> str:
    """Return the scheduler.conf in the values, or ""."""
    given = source.at("custom", CHART_CONFIGURATION) or ""
    return given if isinstance(given, str) else yaml.safe_dump(given, sort_keys=False)


def carry_over(source: Source, migration: Migration) -> None:
    """Carry over the chart values that mean the same in vcsched's chart. Report all other values that are set."""
    dropped = []
    for section, values in source.read(Obj).items():
        if not isinstance(values, dict):
            dropped += [section] if section != "text" else []
            continue
        for key, value in values.items():
            if section == "custom" and key in CARRIED_OVER:
                migration.values[key] = source.at(section, key)
            elif key != CHART_CONFIGURATION and value not in ("", [], {}):
                dropped.append(f"{section}.{key}")
    if dropped:
        migration.note(source, f"these values are not carried over: {', '.join(dropped)}")
