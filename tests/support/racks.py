"""The clusters of these tests. Each has a tainted control-plane node, and a DaemonSet pod on every node."""

from tests.support.harness import SessionWorld
from vcsched.kube.link import Evict

RACK, BLOCK, GPU = "example.com/rack", "example.com/block", "nvidia.com/gpu"
WHOLE_NODE = {"cpu": 1, "requests": {GPU: 4}}

CONF = """\
actions: "{actions}"
tiers:
- plugins:
  - name: priority
  - name: gang
    enablePreemptable: false
    enableReclaimable: false
  - name: conformance
{first}
- plugins:
  - name: overcommit
  - name: drf
    enablePreemptable: false
  - name: predicates
  - name: {shares}
  - name: nodeorder
  - name: binpack
{more}
"""
AWARE = "  - name: network-topology-aware"
LEVELS = f"{AWARE}\n    arguments: {{levels: [{BLOCK}, {RACK}]}}"


def empty(actions="enqueue, allocate, backfill", more="", *, first="", shares="proportion"):
    world = SessionWorld(CONF.format(actions=actions, more=more, first=first, shares=shares))
    world.node("control-plane", taints=["node-role.kubernetes.io/control-plane:NoSchedule"])
    for name, value in (("low", 10), ("middle", 50), ("high", 100)):
        world.priority_class(name, value)
    return world


def add_node(world, name, **options):
    node = world.node(name, **options)
    world.pod(
        f"cni-{name}", node=name, namespace="kube-system", scheduler="default-scheduler", cpu="100m", memory="50Mi"
    )
    return node


def racks(*arguments, **options):
    """Racks A, B and C of 4 nodes `A0`… with 4 GPUs. A and B are in block 1, C is in block 2."""
    world = empty(*arguments, **options)
    for rack, block in (("A", "1"), ("B", "1"), ("C", "2")):
        for number in range(4):
            add_node(world, f"{rack}{number}", resources={GPU: 4}, labels={RACK: rack, BLOCK: block})
    return world


def busy(world, *nodes, **options):
    for node in nodes:
        world.running(f"on-{node.lower()}", on=node, **WHOLE_NODE, **options)


def switches(*arguments, **options):
    """Nodes `n0`…`n7` of 8 CPUs in the HyperNodes s0…s3 (tier 1), s4 and s5 (tier 2) and s6 (spec 08 §10.5)."""
    world = empty(*arguments, **{"more": AWARE, **options})
    for number in range(8):
        add_node(world, f"n{number}", cpu=8, memory="8Gi")
    for number in range(4):
        world.hypernode(f"s{number}", 1, nodes=[f"n{2 * number}", f"n{2 * number + 1}"], tier_name="rack")
    world.hypernode("s4", 2, children=["s0", "s1"], tier_name="block")
    world.hypernode("s5", 2, children=["s2", "s3"], tier_name="block")
    world.hypernode("s6", 3, children=["s4", "s5"])
    return world


def mode(tier):
    """A `networkTopology`: "soft", a tier's number, or a tier's name."""
    if tier == "soft":
        return {"mode": "soft"}
    return {"mode": "hard", "highestTierAllowed" if isinstance(tier, int) else "highestTierName": tier}


def gang(world, name, pods, tier=None, *, partitions=None, **options):
    """A gang with a `networkTopology`. `partitions` is (size, minimum number, tier), as in a vcjob."""
    made = world.gang(name, pods=pods, **options)
    group, members = made.group, made.pods
    if tier is not None:
        group["spec"]["networkTopology"] = mode(tier)
    if partitions is not None:
        size, least, inner = partitions
        policy = {"name": "w", "subGroupSize": size, "minSubGroups": least, "matchLabelKeys": ["partition"]}
        group["spec"]["subGroupPolicy"] = [policy | ({"networkTopology": mode(inner)} if inner else {})]
        for index, pod in enumerate(members):
            pod["metadata"]["labels"]["partition"] = str(index // size)
    return made


def nodes_of(world, name):
    """The nodes to which the pods of a gang were last bound, by pod index."""
    binds = {key.rpartition("/")[2]: node for key, node in world.binds().items()}
    own = [pod for pod in binds if pod.startswith(f"{name}-")]
    return [binds[pod] for pod in sorted(own, key=lambda pod: (len(pod), pod))]


def racks_of(world, name):
    return "".join(node[0] for node in nodes_of(world, name))


def replace_pod(world, name):
    """Delete a pod, and create it again without a node, as its controller would."""
    pod = world.remove("Pod", name)
    world._sent = len(world)
    world.delete(pod)
    meta = {key: value for key, value in pod["metadata"].items() if key not in ("uid", "creationTimestamp")}
    spec = {key: value for key, value in pod["spec"].items() if key != "nodeName"}
    world.add({**pod, "metadata": meta, "spec": spec, "status": {"phase": "Pending"}})


def settle(world, sessions=3, *, replace=False):
    """Run sessions in which binds are confirmed and victims go at once. Returns the names of the victims."""
    victims = []
    for _ in range(sessions):
        world.writes, before = [], world.writes
        world.session()
        world.reply()
        world.confirm()
        for message in world.of_type(Evict):
            victims.append(message.name)
            if replace:
                replace_pod(world, message.name)
            else:
                world.delete(world.get("Pod", message.name, message.namespace))
        world.sync()
        world.writes = before + world.writes
        world.now += 1
    return victims
