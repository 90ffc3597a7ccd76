"""The changes that `plan` can try on a cluster: another configuration, a queue's share, and drained or added nodes."""

import re
import shlex
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from vcsched.answers.trials.branch import UnusableError
from vcsched.answers.trials.conf_check import as_meant
from vcsched.answers.trials.defaults import ManifestError, check_weight
from vcsched.answers.trials.new_nodes import copies_of
from vcsched.answers.trials.simulated_cluster import SimulatedCluster, upserts
from vcsched.conf.findings import did_you_mean
from vcsched.kube.keys import TAINT_UNSCHEDULABLE
from vcsched.kube.objects import Node, Object
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.podflags import is_daemon
from vcsched.model.queue_amounts import above_cluster
from vcsched.model.status import RELEASING, TERMINATED
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.limits import ENFORCING_PLUGINS
from vcsched.resources.devices.devices import Devices

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model import node as model
    from vcsched.scheduler import Scheduler

READERS = {
    "deserved": ("capacity",),
    "capability": ENFORCING_PLUGINS,
    "guarantee": ENFORCING_PLUGINS,
    "weight": ("proportion",),
}
"""The fields of a queue whose change `plan` can simulate, each with the plugins that read the field."""
MOST_NEW_NODES = 5000

_SHARE = re.compile(r"(?P<queue>[^\s=]+?)\.(?P<field>\w+)(?:\.(?P<resource>[^\s=]+))?\s*=\s*(?P<value>[^\s=]+)")
_KNOWN_SHARE = re.compile(_SHARE.pattern.replace(r"\w+", "|".join(READERS)))  # its queue's name may have dots
_NEW_NODES = re.compile(r"(?P<name>[^\s=]+)(?:\s*=\s*(?P<count>[0-9]{1,9}))?")


class Change(NamedTuple):
    """`make` applies the change to a simulated cluster. `command` would make it in the real one, if there is one."""

    make: Callable[[SimulatedCluster], None]
    command: str = ""
    warnings: Sequence[str] = ()


def change_of(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Change:
    """Return the change that a user's texts in `args` describe. Raises `UnusableError` if it is invalid."""
    if "configuration" in args:
        try:
            configuration = as_meant(args["configuration"], scheduler.registry)
        except ValueError as error:
            raise UnusableError(str(error)) from None
        return Change(lambda cluster: cluster.scheduler.configure(configuration))
    if "share" in args:
        return _of_share(cache, scheduler, args["share"].strip())
    return _of_nodes(cache.cluster_state, args.get("drain", ""), args.get("add", ""))


def ignored_fields(scheduler: Scheduler) -> dict[str, str]:
    """Return the fields of a queue's spec that no configured plugin uses, each with the reason."""
    plugins = {entry.name for entry in scheduler.configuration.entries()}
    unread = {field: readers for field, readers in READERS.items() if plugins.isdisjoint(readers)}
    return {field: f"the configuration lacks plugin {' or '.join(readers)}" for field, readers in unread.items()}


# ------------------------------------------------------------------ a queue's share


def _of_share(cache: SchedulerCache, scheduler: Scheduler, text: str) -> Change:
    state, found = cache.cluster_state, _KNOWN_SHARE.fullmatch(text) or _SHARE.fullmatch(text)
    if found is not None and found["field"] not in READERS:
        raise UnusableError(f"a queue has no {found['field']}; it has {', '.join(READERS)}")
    if found is None or bool(found["resource"]) == (found["field"] == "weight"):
        raise UnusableError(f"{text!r} is neither QUEUE.FIELD.RESOURCE=AMOUNT nor QUEUE.weight=NUMBER")
    name, field, resource, value = found["queue"], found["field"], found["resource"] or "", found["value"]
    if (queue := state.queues.get(name)) is None:
        raise UnusableError(f"there is no queue {name}{did_you_mean(name, state.queues)}")
    spec = queue.obj.spec
    try:
        if field == "weight":
            check_weight(int(value))
            changed = replace(spec, weight=int(value))
        else:
            if exact(value) < 0:
                raise ValueError(value)
            given = spec.guarantee.resource if field == "guarantee" else getattr(spec, field)
            amounts: Any = {**(given or {}), resource: value}
            changed = replace(
                spec, **{field: replace(spec.guarantee, resource=amounts) if field == "guarantee" else amounts}
            )
    except ValueError, QuantityError:
        raise UnusableError(f"{value} is no amount of {resource or field}") from None
    except ManifestError as error:
        raise UnusableError(f"queue {name}: {error}") from None
    if resource and resource not in state.space.index:
        raise UnusableError(f"no node offers {resource}; the resources are {', '.join(state.space.index)}")
    if cause := ignored_fields(scheduler).get(field):
        raise UnusableError(f"{field} would be ignored: {cause}")
    words = "vcsched", "queue", "set", name, f"--{field}", f"{resource}={value}" if resource else value
    events, warning = upserts([replace(queue.obj, spec=changed)]), ""
    if resource and not cache.part(Autoscaler).is_on:
        total = resources.human(resource, float(state.total("alloc")[state.space.index[resource]]))
        warning = above_cluster(field, resource, value, total)
    return Change(lambda cluster: cluster.apply_events(events), shlex.join(words), [warning] if warning else [])


# ------------------------------------------------------------------ nodes


def _of_nodes(state: ClusterState, drain: str, add: str) -> Change:
    drained = [_node(state, name) for name in dict.fromkeys(drain.replace(",", " ").split())]
    counts: dict[model.Node, int] = {}
    for text in filter(None, map(str.strip, add.split(","))):
        if (found := _NEW_NODES.fullmatch(text)) is None or not (count := int(found["count"] or 1)):
            raise UnusableError(f"{text!r} is not NODE=COUNT, with a count of at least 1")
        like = _node(state, found["name"])
        if state.part(Devices).inventory.offered.get(like.name):
            raise UnusableError(f"node {like.name} has DRA devices, which a trial cannot copy")
        counts[like] = counts.get(like, 0) + count
    if not (drained or counts):
        raise UnusableError("name a node to drain, or one like those to add")
    if sum(counts.values()) > MOST_NEW_NODES:
        raise UnusableError(f"at most {MOST_NEW_NODES:,} nodes can be added in a trial")

    def make(cluster: SimulatedCluster) -> None:
        added = [_uncordoned(obj) for like, count in counts.items() for obj in copies_of(like, count)]
        cordoned = [replace(node.obj, spec=replace(node.obj.spec, unschedulable=True)) for node in drained]
        cluster.apply_events(upserts([*added, *cordoned]))
        tasks = [task for node in drained for task in node.tasks.values() if not is_daemon(task.pod)]
        cluster.evict([task for task in tasks if task.status != RELEASING and task.status not in TERMINATED])

    words = "kubectl", "drain", "--ignore-daemonsets", *(node.name for node in drained)
    return Change(make, "" if counts else shlex.join(words))


def _node(state: ClusterState, text: str) -> model.Node:
    name = text.removeprefix("node/")
    if (node := state.nodes_by_name.get(name)) is None:
        raise UnusableError(f"there is no node {name}")
    return node


def _uncordoned(obj: Object) -> Object:
    if not isinstance(obj, Node):
        return obj
    taints = tuple(taint for taint in obj.spec.taints if taint.key != TAINT_UNSCHEDULABLE)
    return replace(obj, spec=replace(obj.spec, unschedulable=False, taints=taints))
