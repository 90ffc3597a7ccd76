"""The settings for bad nodes and node maintenance.

They are arguments of the plugin `predicates`, but their defaults apply even if that plugin is not configured.
"""

from typing import TYPE_CHECKING, NamedTuple

from vcsched.conf.arguments import Arguments

if TYPE_CHECKING:
    from vcsched.conf.configuration import Configuration

_CONDITIONS = "predicate.BadNodeConditions"


class HealthPolicy(NamedTuple):
    """The settings for bad nodes and maintenance.

    - `conditions`: maps the type of a node condition to the status that marks the node as bad.
    - `maintenance_lead_s`: for this long before a maintenance, a node takes no job of unknown run time.
    """

    conditions: dict[str, str]
    set_aside_percent: int
    counts_failed_pods: bool = True
    maintenance_lead_s: float = 0.0


def health_policy(configuration: Configuration) -> HealthPolicy:
    arguments = {entry.name: entry.arguments for entry in configuration.entries()}
    args = arguments.get("predicates", Arguments())
    conditions, percent = set_aside_arguments(args)
    return HealthPolicy(conditions, percent, not configuration.compatibility.forgets_failures, maintenance_lead_s(args))


def maintenance_lead_s(args: Arguments) -> float:
    """Return the argument `predicate.MaintenanceLeadTime` of the `predicates` plugin, in seconds."""
    about = "How long before a planned maintenance its nodes stop taking notebooks and jobs of unknown length."
    return args.duration_s("predicate.MaintenanceLeadTime", "1d", about=about, may_be_zero=True)


def set_aside_arguments(args: Arguments) -> tuple[dict[str, str], int]:
    """Read the settings for bad nodes from the arguments of the plugin `predicates`. Return two values:

    - the node conditions that set a node aside, as a map from the condition's type to its bad status;
    - the highest percentage of the nodes that may be set aside.
    """
    about = "Node conditions that set a node aside, such as `KernelDeadlock` or `GPUReady=False`."
    conditions = {}
    for entry in args.names(_CONDITIONS, about=about):
        kind, _, status = entry.partition("=")
        if kind and status.capitalize() in ("", "True", "False", "Unknown"):
            conditions[kind] = status.capitalize() or "True"
        else:
            args.unusable(_CONDITIONS, entry, "TYPE, TYPE=False or TYPE=Unknown", None)
    about = "The largest part of the nodes that is set aside, rounded up; 0 only lowers the rank of bad nodes."
    return conditions, args.int("predicate.SetAsidePercentage", 10, least=0, most=100, about=about)
