"""The objects of a World except its pods: nodes, queues, priority classes, budgets, and any raw object."""

import datetime
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Unpack, override

import yaml

from vcsched.kube import keys
from vcsched.simulator import fragments
from vcsched.simulator.fragments import Amount, NodeOptions, Obj
from vcsched.simulator.minting import Mint

_BUILT_IN_CLASSES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}


class ClusterObjects:
    """The base of the `World` builder: a growing list of Kubernetes objects.

    A namespace is added when it is first used.
    """

    def __init__(self, namespace: str, start: datetime.datetime | None) -> None:
        self.default_namespace = namespace
        self._mint = Mint(start)
        self._objects: list[Obj] = []
        self._namespaces = {"default", "kube-system"}
        self._node_count: dict[str, int] = {}
        self._classes = dict(_BUILT_IN_CLASSES)

    # ---------------------------------------------------------------- reading

    def objects(self, since: int = 0) -> list[Obj]:
        """Return the objects in the order in which they were added, from the index `since` on."""
        return self._objects[since:]

    def __len__(self) -> int:
        return len(self._objects)

    def of(self, kind: str) -> Iterator[Obj]:
        """The objects of one kind, in order of arrival."""
        return (obj for obj in self._objects if obj["kind"] == kind)

    def get(self, kind: str, name: str, namespace: str | None = None) -> Obj:
        """Return one object, or raise KeyError. `namespace` is ignored for cluster-scoped kinds."""
        home = namespace or self.default_namespace
        for obj in self.of(kind):
            meta = obj["metadata"]
            if meta["name"] == name and meta.get("namespace", home) == home:
                return obj
        raise KeyError(f"the World has no {kind} {home}/{name}")

    def yaml(self) -> str:
        """Return all objects as a YAML stream, for `vcsched simulate --load` or `kubectl create -f`."""
        return yaml.dump_all(self._objects, Dumper=_Plain, sort_keys=False, explicit_start=True)

    # ---------------------------------------------------------------- anything

    def add(self, obj: Obj) -> Obj:
        """Add a raw object of any kind. Its uid and creation time are filled in if they are missing."""
        meta = obj["metadata"]
        if home := meta.get("namespace"):
            self._in(home)
        self._mint.tick()
        if "uid" not in meta:
            meta["uid"] = self._mint.uid(obj["kind"], meta.get("namespace", ""), meta["name"])
        meta.setdefault("creationTimestamp", self._mint.stamp)
        self._objects.append(obj)
        return obj

    def remove(self, kind: str, name: str, namespace: str | None = None) -> Obj:
        """Take an object out again; an object made later under its name gets a new uid."""
        gone = self.get(kind, name, namespace)
        self._objects = [obj for obj in self._objects if obj is not gone]
        return gone

    def tick(self, seconds: float = 1) -> None:
        """Let the clock of creation times advance."""
        self._mint.tick(seconds)

    # ---------------------------------------------------------------- the cluster

    def nodes(self, count: int, *, prefix: str = "n", **options: Unpack[NodeOptions]) -> list[Obj]:
        """Add identical nodes `<prefix>-0`, `<prefix>-1` and so on.

        A second call with the same prefix continues the numbers.
        """
        first = self._node_count.get(prefix, 0)
        self._node_count[prefix] = first + count
        return self._nodes([f"{prefix}-{index}" for index in range(first, first + count)], options)

    def node(self, name: str, **options: Unpack[NodeOptions]) -> Obj:
        """Add one node with exactly this name."""
        return self._nodes([name], options)[0]

    def _nodes(self, names: Sequence[str], options: NodeOptions) -> list[Obj]:
        self._mint.tick()
        made = []
        for index, name in enumerate(names):
            labels = {"kubernetes.io/hostname": name} | fragments.deal(options.get("labels"), index)
            notes = options.get("annotations")
            node = self._object("v1", "Node", name, None, labels=labels, annotations=notes)
            node["spec"], node["status"] = fragments.node_parts(options, self._mint.stamp)
            made.append(node)
        return made

    def namespace(
        self,
        name: str,
        *,
        labels: Mapping[str, str] | None = None,
        annotations: Mapping[str, str] | None = None,
    ) -> Obj:
        """Add a Namespace."""
        self._namespaces.add(name)
        self._mint.tick()
        labels = {"kubernetes.io/metadata.name": name, **(labels or {})}
        made = self._object("v1", "Namespace", name, None, labels=labels, annotations=annotations)
        made |= {"spec": {"finalizers": ["kubernetes"]}, "status": {"phase": "Active"}}
        return made

    def queue(
        self,
        name: str,
        *,
        weight: int = 1,
        capability: Mapping[str, Amount] | None = None,
        deserved: Mapping[str, Amount] | None = None,
        guarantee: Mapping[str, Amount] | None = None,
        parent: str | None = None,
        reclaimable: bool | None = None,
        priority: int | None = None,
        state: str | None = "Open",
        annotations: Mapping[str, str] | None = None,
    ) -> Obj:
        """Add a Queue. Amounts look like `{"cpu": 4, "memory": "8Gi"}`, and `state=None` leaves the status empty."""
        spec: Obj = {"weight": weight}
        for key, amounts in (("capability", capability), ("deserved", deserved)):
            if amounts is not None:
                spec[key] = fragments.amounts(requests=amounts)
        if guarantee is not None:
            spec["guarantee"] = {"resource": fragments.amounts(requests=guarantee)}
        for key, value in (("parent", parent), ("reclaimable", reclaimable), ("priority", priority)):
            if value is not None:
                spec[key] = value
        self._mint.tick()
        status = {"state": state} if state else None
        return self._object(keys.SCHEDULING_API, "Queue", name, None, annotations=annotations, spec=spec, status=status)

    def priority_class(
        self, name: str, value: int, *, default: bool = False, preemption_policy: str = "PreemptLowerPriority"
    ) -> Obj:
        """Add a PriorityClass. Pods and gangs that are added later with `priority_class=name` get its value."""
        self._classes[name] = value
        self._mint.tick()
        made = self._object("scheduling.k8s.io/v1", "PriorityClass", name, None)
        made |= {"value": value, "globalDefault": default, "preemptionPolicy": preemption_policy}
        return made

    def quota(self, name: str, hard: Mapping[str, Amount], *, namespace: str | None = None) -> Obj:
        """Add a ResourceQuota, such as `hard={"requests.cpu": 4, "pods": 10}`."""
        self._mint.tick()
        spec = {"hard": fragments.amounts(requests=hard)}
        return self._object("v1", "ResourceQuota", name, self._in(namespace), spec=spec)

    def disruption_budget(
        self, name: str, selector: Mapping[str, str], *, allowed: int, namespace: str | None = None
    ) -> Obj:
        """Add a PodDisruptionBudget for the pods that match `selector`.

        The budget currently permits `allowed` disruptions.
        """
        self._mint.tick()
        spec = {"maxUnavailable": allowed, "selector": {"matchLabels": dict(selector)}}
        status = {"disruptionsAllowed": allowed}
        home = self._in(namespace)
        return self._object("policy/v1", "PodDisruptionBudget", name, home, spec=spec, status=status)

    def numa_topology(
        self,
        node: str,
        *,
        cpus: int = 8,
        numa_nodes: int = 2,
        policy: str = "single-numa-node",
        free: str | None = None,
        pods: Sequence[Obj] = (),
    ) -> Obj:
        """Add the Numatopology of a node, with two CPUs for each core and one NUMA node for each socket.

        `free` lists the free CPUs, such as "0,2-4" (default: all). `pods` is the raw `spec.podAllocations`.
        """
        self._mint.tick()
        width = max(1, cpus // numa_nodes)
        spec = {
            "policies": {"CPUManagerPolicy": "static", "TopologyManagerPolicy": policy},
            "numares": {"cpu": {"allocatable": f"0-{cpus - 1}" if free is None else free, "capacity": cpus}},
            "cpuDetail": {str(n): {"numa": n // width, "socket": n // width, "core": n // 2} for n in range(cpus)},
            "podAllocations": list(pods),
        }
        return self._object("nodeinfo.volcano.sh/v1alpha1", "Numatopology", node, None, spec=spec)

    def hypernode(
        self,
        name: str,
        tier: int,
        *,
        nodes: Sequence[str] = (),
        children: Sequence[str] = (),
        pattern: str = "",
        match_labels: Mapping[str, str] | None = None,
        tier_name: str = "",
    ) -> Obj:
        """Add a HyperNode. Its members are other HyperNodes, and nodes by name, by a pattern or by their labels."""
        selectors: list[tuple[str, Obj]] = [("HyperNode", {"exactMatch": {"name": child}}) for child in children]
        selectors += [("Node", {"exactMatch": {"name": node}}) for node in nodes]
        if pattern:
            selectors.append(("Node", {"regexMatch": {"pattern": pattern}}))
        if match_labels:
            selectors.append(("Node", {"labelMatch": {"matchLabels": dict(match_labels)}}))
        spec: Obj = {"tier": tier, "members": [{"type": kind, "selector": selector} for kind, selector in selectors]}
        if tier_name:
            spec["tierName"] = tier_name
        self._mint.tick()
        return self._object(f"{keys.TOPOLOGY_GROUP}/v1alpha1", "HyperNode", name, None, spec=spec)

    def service(self, name: str, selector: Mapping[str, str], *, namespace: str | None = None) -> Obj:
        """Add a Service for the pods that match `selector`. Default topology spreading reads that selector."""
        self._mint.tick()
        spec = {"selector": dict(selector), "ports": [{"port": 80, "protocol": "TCP"}]}
        return self._object("v1", "Service", name, self._in(namespace), spec=spec)

    # ---------------------------------------------------------------- inside

    def _object(
        self,
        api_version: str,
        kind: str,
        name: str,
        namespace: str | None,
        *,
        labels: Mapping[str, str] | None = None,
        annotations: Mapping[str, str] | None = None,
        spec: Obj | None = None,
        status: Obj | None = None,
    ) -> Obj:
        metadata = self._mint.metadata(kind, name, namespace, labels, annotations)
        made: Obj = {"apiVersion": api_version, "kind": kind, "metadata": metadata}
        if spec is not None:
            made["spec"] = spec
        if status is not None:
            made["status"] = status
        self._objects.append(made)
        return made

    def _in(self, namespace: str | None) -> str:
        name = namespace or self.default_namespace
        if name not in self._namespaces:
            self.namespace(name)
        return name


class _Plain(yaml.SafeDumper):
    """Writes YAML without anchors: shared values are repeated."""

    @override
    def ignore_aliases(self, data: Any) -> bool:
        return True
