"""The checks of a vcjob (spec 09 §8).

If a check fails, the webhook refuses the job, and the controller reports the error on the job.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from graphlib import CycleError, TopologicalSorter

from vcsched.conf.duration import parse_duration
from vcsched.controllers import quota
from vcsched.controllers.job import limits, policies
from vcsched.controllers.job.plugins import plugins_of
from vcsched.controllers.job.spec import Job, Policy, Task
from vcsched.controllers.objects import Obj, at, is_name
from vcsched.controllers.settings import JOB_PLUGINS
from vcsched.kube import keys
from vcsched.model.amounts.quantity import QuantityError

_LONGEST_NAME = 63  # a pod's name is its host name, and a job's name is the value of a label
BOTH_TIERS = "must not specify 'highestTierAllowed' and 'highestTierName' in networkTopology simultaneously"


def flaws(job: Job, disabled_plugins: Collection[str] = ()) -> list[str]:
    """Return the validation errors of a job's spec, each with its field and how to fix it."""
    spec, plugins = job.spec, plugins_of(job)
    if why := limits.excess(job, plugins):
        return [why]
    found = [] if spec.tasks else ["spec.tasks is empty; a job needs at least one task"]
    names = Counter(task.name for task in spec.tasks)
    found += [f"spec.tasks: duplicated task name {name}" for name, count in names.items() if count > 1]
    if spec.min_available > job.replicas:
        found.append(f"spec.minAvailable is {spec.min_available}; it must not exceed the {job.replicas} replicas")
    if has_both_tiers(spec.network_topology):
        found.append(f"spec: {BOTH_TIERS}")
    found += _policy_flaws("spec.policies", spec.policies)
    for position, task in enumerate(spec.tasks):
        found += _task_flaws(f"spec.tasks[{position}]", job, task)
    if why := graph_flaw({task.name: task.prerequisites for task in spec.tasks}):
        found.append(f"spec.tasks: dependsOn {why}")
    found += _volume_flaws(job)
    for name in spec.plugins:
        if name not in JOB_PLUGINS:
            found.append(f"spec.plugins: unable to find job plugin: {name}; the names are {', '.join(JOB_PLUGINS)}")
        elif name in disabled_plugins:
            found.append(f"spec.plugins: {name} is disabled in this cluster (--disable-job-plugins)")
    return found + [f"spec.plugins.{plugin.name}: {why}" for plugin in plugins if (why := plugin.flaw())]


def warnings(job: Job) -> list[str]:
    """Return warnings about settings of a valid job that are probably mistakes."""
    found = [f"spec.plugins.{plugin.name}: {text}" for plugin in plugins_of(job) for text in plugin.warnings()]
    found += _unheard("spec.policies", job.spec.policies, job.spec.tasks)
    for position, task in enumerate(job.spec.tasks):
        found += _unheard(f"spec.tasks[{position}].policies", task.policies, [task])
    return found


def _unheard(where: str, listed: tuple[Policy, ...], tasks: Collection[Task]) -> Iterator[str]:
    """Yield a warning for each policy in `listed` that can never take effect for `tasks`."""
    restart_policies = [task.pod_spec.get("restartPolicy") or "Always" for task in tasks]
    for position, policy in enumerate(listed):
        here, events = f"{where}[{position}]", policy.all_events
        if policies.POD_PENDING in events and not policy.timeout:
            yield f"{here}: PodPending has no effect without a timeout; add one"
        if policies.POD_FAILED in events and "Never" not in restart_policies:
            yield f"{here}: a container that restarts raises no PodFailed; set restartPolicy: Never, or use TaskFailed"
        if policies.TASK_COMPLETED in events and all(each == "Always" for each in restart_policies):
            yield f"{here}: no task completes with restartPolicy Always, the default; set Never or OnFailure"
        if policy.action == policies.RESTART_PARTITION and not any(task.partition_policy for task in tasks):
            yield f"{here}: RestartPartition has no effect without a partitionPolicy; use RestartTask"


def queue_flaw(name: str, queue: Obj | None, children: int) -> str:
    """Return why a queue accepts no new vcjob, or "". `children` is the number of its child queues.

    A queue without a state counts as open. A name with a slash refers to a NamespaceQueue, which only the scheduler
    checks.
    """
    if "/" in name:
        return ""
    if queue is None:
        return f"unable to find job queue `{name}`; create it"
    if (state := at(queue, "status", "state") or "Open") != "Open":
        return f"can only submit job to queue with state `Open`, queue `{name}` status is `{state}`"
    if name == "root":
        return "can not submit job to root queue"
    return f"can only submit job to leaf queue, queue `{name}` has {children} child queues" if children else ""


def has_both_tiers(topology: Obj | None) -> bool:
    return at(topology, "highestTierAllowed") is not None and bool(at(topology, "highestTierName"))


def graph_flaw(graph: Mapping[str, Collection[str]]) -> str:
    """Return why dependencies do not form a directed acyclic graph, or ""."""
    for name, targets in graph.items():
        if missing := [target for target in targets if target not in graph]:
            return f"of {name} names {missing[0]}, which does not exist"
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return f"has the cycle {' -> '.join(error.args[1])}"
    return ""


def _task_flaws(where: str, job: Job, task: Task) -> Iterator[str]:
    names = {f"template.spec.{key}": name for key in ("hostname", "subdomain") if (name := task.pod_spec.get(key))}
    for field, name in {"name": task.name, **names}.items():  # plugins write these into files and commands
        if not is_name(name) or "." in name or len(name) > _LONGEST_NAME:
            yield f"{where}.{field} is {name[:80]!r}; use up to {_LONGEST_NAME} lower-case letters, digits and '-'"
    last = job.pod_name(task.name, max(task.replicas - 1, 0))
    if len(last) > _LONGEST_NAME:
        yield f"{where}: the pod name {last} is longer than {_LONGEST_NAME} characters; shorten the job or task name"
    if task.min_available > task.replicas:
        yield f"{where}.minAvailable is {task.min_available}; it must not exceed the {task.replicas} replicas"
    if not task.pod_spec.get("containers"):
        yield f"{where}.template.spec.containers is empty; a pod needs at least one container"
    yield from _policy_flaws(f"{where}.policies", task.policies)
    if (parts := task.partition_policy) is not None:
        if not parts.partition_size or task.replicas != parts.total_partitions * parts.partition_size:
            yield f"{where}.replicas is {task.replicas}; it must equal totalPartitions * partitionSize"
        if parts.min_partitions and task.min_available != parts.min_partitions * parts.partition_size:
            yield f"{where}.minAvailable is {task.min_available}; it must equal minPartitions * partitionSize"
        if has_both_tiers(parts.network_topology):
            yield f"{where}.partitionPolicy: {BOTH_TIERS}"
    try:
        yield from _resource_flaws(f"{where}.template", task)
    except QuantityError as error:
        yield f"{where}.template: resources: {error}"
        return
    if task.topology_policy not in ("", "none"):
        for container in task.containers:
            if quota.container_amounts(container, "requests").get(keys.CPU, 0) % 1:
                yield f"{where}: with topologyPolicy, container {container.get('name')} must request whole CPUs"


def _resource_flaws(where: str, task: Task) -> Iterator[str]:
    if any(amount < 0 for amount in quota.amounts(task.pod_spec.get("overhead")).values()):
        yield f"{where}: an amount of overhead is negative"
    for holder in (task.pod_spec, *task.containers):
        here = f"{where}: " + ("the pod" if holder is task.pod_spec else f"container {holder.get('name', '')[:80]}")
        requests, ceilings = (quota.container_amounts(holder, side) for side in ("requests", "limits"))
        for name, request in requests.items():
            limit = ceilings.get(name, request)
            if min(request, limit) < 0:
                yield f"{here} has a negative amount of {name}; it must be 0 or more"
            elif request > limit:
                yield f"{here} requests more {name} than its limit of {quota.quantity(name, limit)}"


def _policy_flaws(where: str, listed: tuple[Policy, ...]) -> Iterator[str]:
    for position, policy in enumerate(listed):
        here = f"{where}[{position}]"
        if bool(policy.all_events) == (policy.exit_code is not None):
            yield f"{here}: give either events or an exitCode"
        if policy.exit_code == 0:
            yield f"{here}.exitCode: 0 is not a valid error code"
        if policy.action not in policies.ACTIONS:
            yield f"{here}.action is {policy.action!r}; use one of {', '.join(policies.ACTIONS)}"
        for event in policy.all_events:
            if event not in policies.EVENTS:
                yield f"{here}: invalid policy event {event!r}; use one of {', '.join(policies.EVENTS)}"
        try:
            parse_duration(policy.timeout or "0")
        except ValueError as error:
            yield f"{here}.timeout: {error}"
    events = Counter(event for policy in listed for event in policy.all_events)
    codes = Counter(policy.exit_code for policy in listed if policy.exit_code is not None)
    yield from (f"{where}: duplicate event {event}" for event, count in events.items() if count > 1)
    yield from (f"{where}: duplicate exitCode {code}" for code, count in codes.items() if count > 1)
    if policies.ANY in events and len(events) > 1:
        yield f"{where}: beside * there can be no other event"


def _volume_flaws(job: Job) -> Iterator[str]:
    paths = Counter(volume.mount_path for volume in job.spec.volumes)
    yield from (f"spec.volumes: duplicated mountPath {path}" for path, count in paths.items() if count > 1)
    for position, volume in enumerate(job.spec.volumes):
        name = volume.volume_claim_name
        written_back = name.startswith(f"{job.name}-pvc-")
        if not volume.mount_path:
            yield f"spec.volumes[{position}].mountPath is empty"
        if bool(name) == (volume.volume_claim is not None) and not written_back:
            yield f"spec.volumes[{position}]: give either volumeClaim or volumeClaimName"
        if name and not is_name(name):
            yield f"spec.volumes[{position}].volumeClaimName is {name!r}, which is not a valid name"
