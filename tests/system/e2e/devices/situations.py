"""Random clusters with devices, and pods with claims for them. A seed always gives the same situation.

Drawn are node-local, partitionable, shareable, tainted and network devices; incomplete, outdated and invalid pools;
existing allocations; and requests with selectors, alternatives, constraints, capacities, tolerations and admin access.
"""

import random

from tests.system.e2e.volumes.situations import Situation
from vcsched.simulator.world import World

GPU, NIC, EXTENDED = "gpu.example.com", "nic.example.com", "example.com/gpu"
A, C = f'device.attributes["{GPU}"]', f'device.capacity["{GPU}"]'
SELECTORS = (
    f'{A}.model == "a"',
    f'{A}.model in ["b", "c"] || {A}.index == 0',
    f"{A}.index % 2 == 0",
    f'{A}.firmware.isGreaterThan(semver("1.9.0"))',
    f'{C}.memory.compareTo(quantity("16Gi")) >= 0',
    f'cel.bind(g, {A}, g.model.matches("^[ab]") && g.index < 3)',
    f"has({A}.fast) && {A}.fast",
    f"{A}.?fast.orValue(true)",
    f"{A}.fast",
    'device.attributes["numa.example.com"].?node.orValue(0) == 0',
    "!device.allowMultipleAllocations",
)
POLICIES = (
    None,
    {"default": "4Gi", "validRange": {"min": "2Gi", "step": "2Gi", "max": "8Gi"}},
    {"default": "2Gi", "validValues": ["2Gi", "6Gi"]},
)
NUMA = "numa.example.com/node"


def situation(seed: int, namespace: str) -> Situation:
    """The situation of a seed; all names of cluster-wide objects begin with the namespace's."""
    return _Drawing(seed, namespace).draw()


def _in_rack(rack):
    return {"nodeSelectorTerms": [{"matchExpressions": [{"key": "rack", "operator": "In", "values": [rack]}]}]}


class _Drawing:
    def __init__(self, seed, namespace):
        self.random = random.Random(seed)
        self.name = namespace
        self.world = World(namespace=namespace)
        self.nodes = [f"{namespace}-{index}" for index in range(3)]
        self.allocated = []
        self.has_partitions = False

    def chance(self, probability):
        return self.random.random() < probability

    def draw(self):
        world = self.world
        world.device_class(f"{self.name}-gpu", selector=f'device.driver == "{GPU}"', extended_resource=EXTENDED)
        world.device_class(f"{self.name}-nic", selector=f'device.driver == "{NIC}"')
        for name in self.nodes:
            node = world.node(name, labels={"rack": self.random.choice("xy")})
            if self.chance(0.15):
                node["status"]["allocatable"][EXTENDED] = node["status"]["capacity"][EXTENDED] = "2"
            if self.chance(0.95):
                self.gpus(name)
            if self.chance(0.6):
                self.nics(name)
        if self.chance(0.4):
            self.nics("")
        pods = [self.pod(f"p{index}") for index in range(2)]
        objects = [obj for obj in world.objects() if obj["kind"] not in ("Pod", "Namespace")]
        return Situation(objects, [], pods)

    # ---------------------------------------------------------------- devices

    def gpus(self, node):
        pick = self.random.choice
        made = self.world.devices(node, self.random.randint(2, 5), driver=GPU, pool=f"{node}-gpu")
        spec, kind = made["spec"], pick(["plain"] * 3 + ["shared", "partitioned"])
        for device in spec["devices"]:
            device["attributes"] |= {"model": {"string": pick("abc")}, NUMA: {"int": pick((0, 1))}}
            device["attributes"]["firmware"] = {"version": pick(("1.2.0", "1.10.0", "2.0.0-rc.1"))}
            if self.chance(0.8):
                device["attributes"]["fast"] = {"bool": self.chance(0.7)}
            device["capacity"] = {"memory": {"value": pick(("8Gi", "16Gi"))}}
            if self.chance(0.15):
                device["taints"] = [{"key": "hot", "value": "1", "effect": pick(("NoSchedule", "NoExecute", "None"))}]
            if self.chance(0.05):
                device |= {"bindingConditions": ["Attached"], "bindingFailureConditions": ["Broken"]}
            if kind == "shared":
                device["allowMultipleAllocations"] = True
                if policy := pick(POLICIES):
                    device["capacity"]["memory"]["requestPolicy"] = policy
            if kind == "partitioned":
                device.pop("taints", None)  # kube-scheduler 1.36 keeps the counters of a device whose taint it refuses
                device["consumesCounters"] = [{"counterSet": "card", "counters": {"units": {"value": pick("1124")}}}]
        if kind == "partitioned":
            counters = self.second_slice(made, 0)
            self.has_partitions = True
            del counters["devices"]
            counters["sharedCounters"] = [{"name": "card", "counters": {"units": {"value": pick("45")}}}]
        elif self.chance(0.05):
            spec["pool"]["resourceSliceCount"] = 2
        elif self.chance(0.05):
            self.second_slice(made, 1)  # its device has the name of another
        elif self.chance(0.1):
            self.second_slice(made, 4)["pool"] = {**spec["pool"], "resourceSliceCount": 1}
            spec["pool"] |= {"generation": 2, "resourceSliceCount": 1}
        self.allocate(spec, node, "gpu")

    def second_slice(self, first, count):
        spec = first["spec"]
        second = self.world.devices(spec["nodeName"], count, driver=GPU, pool=f"{spec['pool']['name']}-2")["spec"]
        spec["pool"]["resourceSliceCount"] = 2
        second["pool"] = dict(spec["pool"])
        return second

    def nics(self, node):
        spec = self.world.devices(node, self.random.randint(1, 3), driver=NIC, pool=f"{node or self.name}-nic")["spec"]
        for device in spec["devices"]:
            if self.chance(0.9):
                device["attributes"][NUMA] = {"int": self.random.choice((0, 1))}
        if not node and self.chance(0.7):
            del spec["allNodes"]
            if self.chance(0.5):
                spec["nodeSelector"] = _in_rack("x")
            else:
                spec["perDeviceNodeSelection"] = True
                scopes = ({"allNodes": True}, {"nodeName": self.nodes[0]}, {"nodeSelector": _in_rack("y")})
                for device in spec["devices"]:
                    device |= self.random.choice(scopes)
        self.allocate(spec, node, "nic")

    def allocate(self, spec, node, of):
        """Give some devices to claims that others consume."""
        for device in spec["devices"]:
            if not self.chance(0.25):
                continue
            result = {
                "request": "gpu",
                "driver": spec["driver"],
                "pool": spec["pool"]["name"],
                "device": device["name"],
            }
            if device.get("allowMultipleAllocations"):
                result["shareID"] = "00000000-0000-4000-8000-000000000000"
                result["consumedCapacity"] = {"memory": self.random.choice(("2Gi", "6Gi"))}
            admin = {"adminAccess": True} if self.chance(0.15) else {}
            name = f"held-{len(self.allocated)}"
            claim = self.world.resource_claim(name, device_class=f"{self.name}-{of}", exactly=admin)
            here = {
                "nodeSelectorTerms": [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}]
            }
            allocation = {"devices": {"results": [result | admin]}, "nodeSelector": here if node else _in_rack("x")}
            consumer = {"apiGroup": "example.com", "resource": "users", "name": "other", "uid": "other"}
            claim["status"] = {"allocation": allocation, "reservedFor": [consumer]}
            self.allocated.append(name)

    # ---------------------------------------------------------------- claims

    def pod(self, name):
        claims = [self.claim(f"{name}-{index}") for index in range(self.random.choice((0, 1, 1, 1, 1, 1, 2)))]
        if self.allocated and self.chance(0.12):
            claims.append(self.random.choice(self.allocated))
        pod = self.world.pod(name, cpu="100m", devices=claims)
        if not claims or self.chance(0.08):
            resource = self.random.choice((EXTENDED, f"deviceclass.resource.kubernetes.io/{self.name}-gpu"))
            asked = {resource: self.random.choice("1223")}
            resources = pod["spec"]["containers"][0]["resources"]
            resources["requests"] |= asked
            resources["limits"] = asked
        return pod

    def claim(self, name):
        requests = []
        for index in range(self.random.choice((1, 1, 2))):
            if self.chance(0.25):
                requests.append({"name": f"r{index}", "firstAvailable": [self.request() | {"name": n} for n in "ab"]})
            else:
                admin = {"adminAccess": True} if self.chance(0.08) else {}
                requests.append({"name": f"r{index}", "exactly": self.request() | admin})
        constraints = []
        if self.chance(0.3):
            kind = self.random.choice(("matchAttribute", "matchAttribute", "distinctAttribute"))
            if any(
                one.get("count") != 1 for each in requests for one in each.get("firstAvailable") or [each["exactly"]]
            ):
                kind = "matchAttribute"  # kube-scheduler 1.36 compares only the last device of each request
            scope = {"requests": ["r0"]} if self.chance(0.3) else {}
            constraints.append({kind: self.random.choice((NUMA, NUMA, f"{GPU}/model")), **scope})
        self.world.resource_claim(name, requests=requests, constraints=constraints)
        return name

    def request(self):
        of = self.random.choices(("gpu", "nic", "absent"), (75, 24, 1))[0]
        request = {"deviceClassName": f"{self.name}-{of}"}
        # kube-scheduler 1.36 crashes on a request for all devices if one of them consumes counters.
        is_all = self.chance(0.2) and not (self.has_partitions and of == "gpu")
        request |= {"allocationMode": "All"} if is_all else {"count": self.random.choice((1, 1, 1, 2, 2, 3))}
        if of == "gpu" and self.chance(0.45):
            request["selectors"] = [{"cel": {"expression": self.random.choice(SELECTORS)}}]
        if of == "gpu" and self.chance(0.25):
            request["capacity"] = {"requests": {"memory": self.random.choice(("1Gi", "3Gi", "5Gi", "7Gi", "12Gi"))}}
        if self.chance(0.3):
            tolerations = ({"operator": "Exists"}, {"key": "hot", "value": "1", "effect": "NoSchedule"})
            request["tolerations"] = [self.random.choice(tolerations)]
        return request
