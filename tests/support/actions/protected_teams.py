"""Teams whose pods are protected from evictions."""

from tests.support.actions.playing import LiveWorld
from vcsched.kube import keys

GPU = keys.NVIDIA_GPU
CONF = """
actions: "enqueue, allocate, preempt, {action}, backfill"
tiers:
- plugins: [{{name: priority}}, {{name: gang, enablePreemptable: false, enableReclaimable: false}},
            {{name: conformance}}, {{name: reservation}}, {{name: pdb}}, {{name: cdp}}]
- plugins: [{{name: overcommit}}, {{name: predicates}}, {{name: {plugin}}}]
"""


class Teams(LiveWorld):
    """Queues `a` and `b` own two of four nodes each. A pod takes a node."""

    def __init__(self, plugin="proportion", action="reclaim", limit="1h"):
        super().__init__(CONF.format(plugin=plugin, action=action))
        self.nodes(4, cpu=8, resources={GPU: 2})
        for name in "ab":
            self.queue(name, deserved={GPU: 4}, annotations={keys.PROTECTION_LIMIT: limit} if limit else {})
        self.disruption_budget("web", {"app": "web"}, allowed=0)

    def submit(self, name, queue, pods, **options):
        self.gang(name, queue=queue, pods=pods, cpu=1, requests={GPU: 2}, **options)
        self.wait()

    def annotate(self, kind, name, key, value):
        obj = self.get(kind, name)
        kept = obj["metadata"].get("annotations", {}) | {key: value}
        obj["metadata"]["annotations"] = {key: value for key, value in kept.items() if value}
        self.show(obj)
        self.wait()

    def wait(self, minutes=0):
        self.now += 60 * minutes
        self.play_until_quiet()

    def reason(self, name):
        found = self.scheduler.diagnoser.diagnose(self.job(name))
        return "; ".join(why.sentence for why in [*found.causes, *found.notes])
