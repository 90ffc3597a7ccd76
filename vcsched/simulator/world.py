"""The World builder: a cluster's Kubernetes objects in a few readable lines.

    world = World()
    world.nodes(2, cpu=2, memory="4Gi")
    world.queue("research", weight=2)
    world.gang("llama", pods=4, cpu=1, queue="research")
    print(world.yaml())

Tests, the demo, examples and benchmarks all describe their clusters with a World. A World runs nothing. It builds real
API objects as plain dicts, as the API server would return them, in the order in which they are added. Tests use a
subclass that runs sessions, and `vcsched simulate --load` serves its YAML.

Names, uids and creation times are deterministic: the same calls give the same bytes. The clock advances one second per
builder call, so objects that are created first are older. A namespace other than `default` is created when it is first
used. The options of pods and nodes are in `fragments.PodOptions` and `fragments.NodeOptions`.
"""

import datetime
from collections.abc import Mapping, Sequence
from typing import Literal, Unpack

from vcsched.kube import keys
from vcsched.simulator import fragments
from vcsched.simulator.cards import CardObjects
from vcsched.simulator.fragments import Amount, NodeOptions, Obj, PodOptions
from vcsched.simulator.gangs import Gang, Role, group_spec, role
from vcsched.simulator.minting import Mint, owner_reference, running_status
from vcsched.simulator.volumes import StorageObjects

__all__ = ["Gang", "Mint", "NodeOptions", "PodOptions", "Role", "StorageObjects", "World", "role"]


class World(CardObjects):
    """A builder for the Kubernetes objects of a cluster and its workloads.

    Each method returns the dicts that it added.
    """

    def __init__(
        self,
        *,
        namespace: str = "default",
        scheduler: str = "volcano",
        start: datetime.datetime | None = None,  # of the clock of creation times; default: a fixed day
    ) -> None:
        super().__init__(namespace, start)
        self.scheduler_name = scheduler

    def gang(
        self,
        name: str,
        *,
        pods: int = 1,
        queue: str | None = "default",
        min_member: int | None = None,
        min_resources: Literal["auto"] | Mapping[str, Amount] | None = "auto",
        roles: Mapping[str, int | Role] | None = None,
        phase: str | None = None,
        on: str | Sequence[str] = (),
        group_annotations: Mapping[str, str] | None = None,
        group_labels: Mapping[str, str] | None = None,
        namespace: str | None = None,
        **options: Unpack[PodOptions],
    ) -> Gang:
        """Add a PodGroup and its pods, which are named `<name>-0` and so on.

        - `roles`: if given, the pods are named `<name>-<role>-0` and so on, and `pods` is ignored.
        - `min_member`: defaults to the number of all pods.
        - `min_resources`: "auto" means the sum of the requests of the first `min_member` pods.
        - `phase`: the phase of the PodGroup.
        - `on`: the nodes on which pods already run. Give one node for all pods, or a list with a node for each of the
          first pods.
        """
        home = self._in(namespace)
        self._mint.tick()
        members: list[tuple[str, dict[str, str], PodOptions]] = []
        for role_name, part in (roles or {"": pods}).items():
            part = part if isinstance(part, Role) else Role(part)
            own: PodOptions = {**options, **part.options}
            stem = f"{name}-{role_name}" if role_name else name
            mark = {keys.TASK_SPEC: role_name} if role_name else {}
            members += [(f"{stem}-{index}", mark, own) for index in range(part.pods)]
        spec = group_spec([own for _, _, own in members], min_member, min_resources, roles or {})
        if queue is not None:
            spec["queue"] = queue
        if priority_class := options.get("priority_class"):
            spec["priorityClassName"] = priority_class
        group = self._object(
            keys.SCHEDULING_API,
            "PodGroup",
            name,
            home,
            labels=group_labels,
            annotations=group_annotations,
            spec=spec,
            status={"phase": phase} if phase else None,
        )
        places = [on] * len(members) if isinstance(on, str) else [*on, *[""] * (len(members) - len(on))]
        made = [
            self._pod(member, home, own, {keys.GROUP_NAME: name} | mark, {keys.JOB_NAME: name} | mark, place)
            for (member, mark, own), place in zip(members, places, strict=False)
        ]
        return Gang(group, made)

    def running(
        self,
        name: str,
        *,
        on: str | Sequence[str],
        pods: int | None = None,
        queue: str | None = "default",
        min_member: int | None = 1,
        namespace: str | None = None,
        **options: Unpack[PodOptions],
    ) -> Gang:
        """Add a running gang, whose pods are spread round-robin over the nodes `on`.

        By default each node gets one pod.
        """
        nodes = [on] if isinstance(on, str) else list(on)
        count = len(nodes) if pods is None else pods
        return self.gang(
            name,
            pods=count,
            on=[nodes[index % len(nodes)] for index in range(count)],
            phase="Running",
            queue=queue,
            min_member=min_member,
            namespace=namespace,
            **options,
        )

    def pod(
        self,
        name: str,
        *,
        node: str = "",
        gang: str = "",
        owner: Obj | None = None,
        namespace: str | None = None,
        **options: Unpack[PodOptions],
    ) -> Obj:
        """Add one pod, alone or as another member of `gang`.

        It runs if `node` is given, and `owner` becomes its controller.
        """
        self._mint.tick()
        mark = {keys.GROUP_NAME: gang} if gang else {}
        made = self._pod(name, self._in(namespace), options, mark, {keys.JOB_NAME: gang} if gang else {}, node)
        if owner:
            made["metadata"]["ownerReferences"] = [owner_reference(owner)]
        return made

    def replica_set(
        self,
        name: str,
        replicas: int,
        *,
        make_pods: bool = True,
        namespace: str | None = None,
        **options: Unpack[PodOptions],
    ) -> Obj:
        """Add a ReplicaSet and its pods `<name>-0` and so on.

        With `make_pods=False`, the simulated controller creates them.
        """
        home = self._in(namespace)
        self._mint.tick()
        labels = {"app": name} | dict(options.get("labels", {}))
        options["labels"] = labels
        template: Obj = {
            "metadata": {"labels": labels},
            "spec": fragments.pod_spec(options, self.scheduler_name, labels),
        }
        self._add_priority(template["spec"], options)
        template["spec"]["restartPolicy"] = "Always"
        if annotations := fragments.pod_annotations(options):
            template["metadata"]["annotations"] = annotations
        spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
        made = self._object("apps/v1", "ReplicaSet", name, home, labels={"app": name}, spec=spec)
        for index in range(replicas if make_pods else 0):
            pod = self._pod(f"{name}-{index}", home, options, {}, labels, "")
            pod["metadata"]["ownerReferences"] = [owner_reference(made)]
            pod["spec"]["restartPolicy"] = "Always"
        return made

    # ---------------------------------------------------------------- inside

    def _pod(
        self,
        name: str,
        namespace: str,
        options: PodOptions,
        annotations: Mapping[str, str],
        labels: Mapping[str, str],
        node: str,
    ) -> Obj:
        labels = {**labels, **options.get("labels", {})}
        if isinstance(claims := options.get("claims"), Mapping):
            own = [self._claim(f"{claim}-{name}", namespace, wanted) for claim, wanted in claims.items()]
            options = {**options, "claims": [claim["metadata"]["name"] for claim in own]}
        spec = fragments.pod_spec(options, self.scheduler_name, labels)
        self._add_priority(spec, options)
        if node:
            spec["nodeName"] = node
        made = self._object(
            "v1",
            "Pod",
            name,
            namespace,
            labels=labels,
            annotations={**annotations, **fragments.pod_annotations(options)},
            spec=spec,
            status=running_status(self._mint.stamp) if node else {"phase": "Pending"},
        )
        self._claims_from_templates(made)
        return made

    def _add_priority(self, spec: Obj, options: PodOptions) -> None:
        """Set a pod's priority as the API server's admission does. An unknown class leaves the priority unset."""
        name = options.get("priority_class", "")
        if name:
            spec["priorityClassName"] = name
        value = options.get("priority", self._classes.get(name))
        if value is not None:
            spec["priority"] = value


def with_runner(namespace: str = "volcano-system") -> list[Obj]:
    """Return the scheduler's Namespace, and the PodTemplate from which `submit` reads the image of its runner."""
    meta, pod = (
        {"name": "vcsched-runner", "namespace": namespace},
        {"containers": [{"name": "runner", "image": "vcsched"}]},
    )
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}},
        {"apiVersion": "v1", "kind": "PodTemplate", "metadata": meta, "template": {"spec": pod}},
    ]
