"""A cluster with several GPU types, for tests of what queues get of them."""

from collections import Counter

from tests.support.actions.playing import LiveWorld
from tests.support.plugins.configuring import without_stored_usage
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.kube import keys

GPU = keys.NVIDIA_GPU
H100, T4 = f"{GPU}:h100", f"{GPU}:t4"
CONF = """
actions: "enqueue, allocate, {evicts} backfill"
tiers:
- plugins: [{{name: priority}}, {{name: gang, enablePreemptable: false, enableReclaimable: false}}]
- plugins: [{{name: overcommit}}, {{name: predicates}}, {{name: {plugin}}}, {{name: nodeorder}}]
"""
GUIDE = (
    without_stored_usage(CONFIGURATIONS["sharing"])
    .replace("name: proportion", "{{name: {plugin}}}")
    .replace("reclaim,", "{evicts}")
)
"""The configuration of docs/tasks/share-a-cluster.md."""
TREE = "capacity, enableHierarchy: true"
DEAD = {"taints": ["node.kubernetes.io/unreachable:NoSchedule"]}


class Mixed(LiveWorld):
    """Nodes of 8 GPUs that are named after their type, such as `h100-0`."""

    def __init__(self, plugin="proportion", evicts="preempt, reclaim,", conf=CONF, **types):
        super().__init__(conf.format(plugin=plugin, evicts=evicts))
        self.priority_class("high", 100)
        if plugin == TREE:
            self.queue("root")
        for gpu_type, count in types.items():
            for number in range(count):
                self.add_node(gpu_type, number)

    def add_node(self, gpu_type, number, **options):
        labels = {keys.GPU_PRODUCT: gpu_type, "pool": gpu_type}
        return self.node(f"{gpu_type}-{number}", cpu=64, resources={GPU: 8}, labels=labels, **options)

    def teams(self, names="ab", **spec):
        for name in names:
            self.queue(name, **spec)
        return self

    def add_job(self, name, types="", *, gpus=8, **options):
        """Add a job to the queue that its first letter names. `types` are those that it accepts."""
        if types:
            terms = [{"matchExpressions": [{"key": keys.GPU_PRODUCT, "operator": "In", "values": types.split()}]}]
            required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
            options["affinity"] = {"nodeAffinity": required}
        return self.gang(name, queue=name[0], requests={GPU: gpus} if gpus else {}, **{"cpu": 1, **options})

    def submit(self, name, types="", *, jobs=0, **options):
        """Add a job, or several numbered ones, and let the scheduler act."""
        for suffix in range(jobs) or [""]:
            self.add_job(f"{name}{suffix}", types, **options)
        self.wait()

    def wait(self):
        for _ in range(2):
            self.now += 150
            self.play_until_quiet()

    def pods_by_type(self, prefix):
        tasks = self.cache.cluster_state.tasks.values()
        return Counter(t.node.name.partition("-")[0] for t in tasks if t.node and t.name.startswith(prefix))
