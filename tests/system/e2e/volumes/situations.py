"""Random clusters with storage: a seed gives nodes, classes, volumes, claims, capacities, and pods to ask about.

Everything is small and crowded, so that most pods fit some nodes and not others. Only what an API server accepts is
drawn, and nothing of what `docs/reference/differences.md` says is decided otherwise than by kube-scheduler.
"""

import random
from collections.abc import Sequence
from typing import Any, NamedTuple

from vcsched.kube import keys

Obj = dict[str, Any]

EBS = "ebs.csi.aws.com"
ZONES = ("a", "b")
BETA_ZONE = "failure-domain.beta.kubernetes.io/zone"
SIZES = ("1Gi", "5Gi", "10Gi")
MODES = ("ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany", "ReadWriteOncePod")
BOUND = {keys.BIND_COMPLETED: "yes"}


class Situation(NamedTuple):
    """`objects` in an order in which they can be created, `doomed` those deleted then, `pods` to place one by one."""

    objects: list[Obj]
    doomed: list[Obj]
    pods: list[Obj]


def situation(seed: int, namespace: str) -> Situation:
    """The situation of a seed; all names of cluster-wide objects begin with the namespace's."""
    return _Drawing(seed, namespace).draw()


class _Drawing:
    def __init__(self, seed: int, namespace: str) -> None:
        self._random = random.Random(seed)
        self._namespace = namespace
        self._driver = f"{namespace}.disk.example.com"
        self._made: list[Obj] = []
        self._doomed: list[Obj] = []
        self.nodes: list[str] = []
        self.classes: list[str] = []
        self.volumes: list[Obj] = []
        self.claims: list[str] = []

    def draw(self) -> Situation:
        for number in range(self._random.randint(2, 5)):
            self._node(number)
        self._classes()
        for number in range(self._random.randint(1, 7)):
            self._volume(number)
        for number in range(self._random.randint(2, 7)):
            self._claim(number)
        for number in range(self._random.randint(0, 2)):
            self._attachment(number)
        for number in range(self._random.randint(0, 4)):
            pod = self._pod(f"old-{number}")
            pod["spec"]["nodeName"] = self._one_of(self.nodes)
            self._made.append(pod)
        pods = [self._pod(f"new-{number}") for number in range(3)]
        return Situation(self._made, self._doomed, pods)

    # ---------------------------------------------------------------- chance

    def _one_of[T](self, items: Sequence[T]) -> T:
        return self._random.choice(items)

    def _once_in(self, times: int) -> bool:
        return self._random.randrange(times) == 0

    # ---------------------------------------------------------------- the cluster

    def _add(self, api: str, kind: str, name: str, *, home: str = "", **parts: Any) -> Obj:
        metadata = {"name": name if home else f"{self._namespace}-{name}"} | ({"namespace": home} if home else {})
        made = {"apiVersion": api, "kind": kind, "metadata": metadata, **parts}
        self._made.append(made)
        return made

    def _node(self, number: int) -> None:
        room = {"cpu": "4", "memory": "8Gi", "pods": "20"}
        node = self._add("v1", "Node", f"n{number}", status={"capacity": room, "allocatable": room})
        name = node["metadata"]["name"]
        labels = node["metadata"]["labels"] = {keys.HOSTNAME: name}
        zone = self._one_of(ZONES)
        if not self._once_in(6):
            labels[BETA_ZONE if self._once_in(5) else keys.ZONE] = zone
        self.nodes.append(name)
        if self._once_in(4):
            return
        drivers: list[Obj] = []
        for driver in (self._driver, EBS):
            if not self._once_in(4):
                limit = {} if self._once_in(3) else {"allocatable": {"count": self._random.randint(1, 3)}}
                drivers.append({"name": driver, "nodeID": name, "topologyKeys": [keys.ZONE], **limit})
        made = self._add("storage.k8s.io/v1", "CSINode", f"n{number}", spec={"drivers": drivers})
        if drivers and drivers[-1]["name"] == EBS:  # the driver labels the node, and serves the disks in the tree, too
            labels |= {keys.ZONE: zone, f"topology.{EBS}/zone": zone}
            migrated = {"storage.alpha.kubernetes.io/migrated-plugins": "kubernetes.io/aws-ebs"}
            made["metadata"]["annotations"] = migrated

    def _classes(self) -> None:
        """One class that makes no volumes, one that waits, one that does not, one of a migrated driver."""
        for name, provisioner, mode in (
            ("local", "kubernetes.io/no-provisioner", "WaitForFirstConsumer"),
            ("wait", self._driver, "WaitForFirstConsumer"),
            ("now", self._driver, "Immediate"),
            ("ebs", "kubernetes.io/aws-ebs", "WaitForFirstConsumer"),
        ):
            made = self._add("storage.k8s.io/v1", "StorageClass", name, provisioner=provisioner, volumeBindingMode=mode)
            self.classes.append(made["metadata"]["name"])
            if name == "wait" and self._once_in(2):
                allowed = [{"key": keys.ZONE, "values": [self._one_of(ZONES)]}]
                made["allowedTopologies"] = [{"matchLabelExpressions": allowed}]
        waiting = self.classes[1]
        if self._once_in(2):
            driver = self._add("storage.k8s.io/v1", "CSIDriver", "", spec={"storageCapacity": not self._once_in(4)})
            driver["metadata"]["name"] = self._driver
            for number in range(self._random.randint(0, 3)):
                capacity = {"storageClassName": waiting, "capacity": self._one_of(SIZES)}
                if not self._once_in(4):
                    capacity["nodeTopology"] = {"matchLabels": {keys.ZONE: self._one_of(ZONES)}}
                if self._once_in(4):
                    capacity["maximumVolumeSize"] = self._one_of(SIZES)
                self._add("storage.k8s.io/v1", "CSIStorageCapacity", f"c{number}", home=self._namespace, **capacity)

    # ---------------------------------------------------------------- storage

    def _class(self) -> str:
        local, wait, now, ebs = self.classes
        return self._one_of([*[local] * 5, *[wait] * 5, *[ebs] * 2, now])

    def _volume(self, number: int) -> None:
        spec: Obj = {
            "accessModes": self._random.sample(MODES[:3], self._random.randint(1, 2)),
            "capacity": {"storage": self._one_of(SIZES)},
            "storageClassName": self._class(),
        }
        volume = self._add("v1", "PersistentVolume", f"v{number}", spec=spec, status={"phase": "Available"})
        own = {"driver": self._driver, "volumeHandle": volume["metadata"]["name"]}
        sources = [{"csi": own}, {"nfs": {"server": "s", "path": "/"}}]
        if self._once_in(3):
            sources = [{"awsElasticBlockStore": {"volumeID": f"vol-{number}"}}, sources[0]]
        spec |= self._one_of([sources[0], *sources])
        if self._once_in(8):
            spec["accessModes"] = ["ReadWriteOncePod"]
        if self._once_in(6):
            spec["volumeMode"] = "Block"
        if self._once_in(2):
            where = (keys.HOSTNAME, self._one_of(self.nodes)) if self._once_in(2) else (keys.ZONE, self._one_of(ZONES))
            term = {"matchExpressions": [{"key": where[0], "operator": "In", "values": [where[1]]}]}
            spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [term]}}
        if self._once_in(3):
            zones = self._one_of(["a", "b", "a__b"])
            volume["metadata"]["labels"] = {self._one_of([BETA_ZONE, keys.ZONE]): zones}
        if self._once_in(4):
            volume["metadata"].setdefault("labels", {})["tier"] = "gold"
        if self._once_in(12):
            volume["status"]["phase"] = "Released"
        if self._once_in(25):
            self._doomed.append(volume)
        self.volumes.append(volume)

    def _claim(self, number: int) -> None:
        name = f"claim-{number}"
        claim = self._add("v1", "PersistentVolumeClaim", name, home=self._namespace, status={"phase": "Pending"})
        spec = claim["spec"] = {
            "accessModes": [self._one_of(MODES[:3] if self._once_in(4) else MODES[:1])],
            "resources": {"requests": {"storage": self._one_of(SIZES)}},
            "storageClassName": self._class(),
        }
        free = [volume for volume in self.volumes if "claimRef" not in volume["spec"]]
        if free and self._once_in(2):
            self._bind(claim, self._one_of(free))
        elif free and self._once_in(5):  # kept for this claim, or for one of its name that is gone
            owner = {"namespace": self._namespace, "name": name} | ({"uid": "gone"} if self._once_in(4) else {})
            self._one_of(free)["spec"]["claimRef"] = owner
        else:
            self._unusual(claim)
        if self._once_in(8):
            spec["selector"] = {"matchLabels": {"tier": "gold"}}
        if self._once_in(80):
            self._doomed.append(claim)
        self.claims.append(name)

    def _bind(self, claim: Obj, volume: Obj) -> None:
        meta, spec = claim["metadata"], claim["spec"]
        spec |= {"volumeName": volume["metadata"]["name"], "accessModes": volume["spec"]["accessModes"]}
        spec["storageClassName"] = volume["spec"]["storageClassName"]
        meta["annotations"] = dict(BOUND)
        claim["status"] = {"phase": "Bound"}
        volume["spec"]["claimRef"] = {"namespace": self._namespace, "name": meta["name"]}
        volume["status"] = {"phase": "Bound"}
        if self._once_in(50):
            del meta["annotations"]  # the controller has not finished
        elif self._once_in(50):
            claim["status"] = {"phase": "Lost"}
        elif self._once_in(50):
            spec["volumeName"] = "gone"

    def _unusual(self, claim: Obj) -> None:
        """A claim that is not bound, most often a plain one."""
        if self._once_in(6):
            claim["metadata"]["annotations"] = {keys.SELECTED_NODE: self._one_of(self.nodes)}
        elif self._once_in(10):
            claim["spec"]["storageClassName"] = self._one_of(["", "gone"])
        elif self._once_in(10):
            claim["spec"]["volumeMode"] = "Block"

    def _attachment(self, number: int) -> None:
        """A volume on a node that no pod explains."""
        volume = self._one_of(self.volumes)
        if "csi" not in volume["spec"]:
            return
        source = {"persistentVolumeName": volume["metadata"]["name"]}
        spec = {"attacher": self._driver, "nodeName": self._one_of(self.nodes), "source": source}
        self._add("storage.k8s.io/v1", "VolumeAttachment", f"a{number}", spec=spec, status={"attached": True})

    # ---------------------------------------------------------------- pods

    def _pod(self, name: str) -> Obj:
        """A pod with one to three claims, rarely with a disk of its own."""
        names = self._random.sample(self.claims, min(self._random.choice([1, 1, 1, 2, 2, 3]), len(self.claims)))
        volumes: list[Obj] = [{"name": each, "persistentVolumeClaim": {"claimName": each}} for each in names]
        if self._once_in(60):
            volumes[0]["persistentVolumeClaim"]["claimName"] = "gone"
        if self._once_in(5):
            disk = {"pdName": self._one_of(["disk-1", "disk-2"]), "readOnly": self._once_in(2)}
            volumes.append({"name": "disk", "gcePersistentDisk": disk})
        if self._once_in(5):
            disk = {"volumeID": self._one_of(["vol-8", "vol-9"])}
            volumes.append({"name": "counted", "awsElasticBlockStore": disk})
        spec = {"containers": [{"name": "main", "image": "i"}], "volumes": volumes}
        metadata = {"name": name, "namespace": self._namespace}
        return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
