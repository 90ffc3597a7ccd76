"""Namespaces with queues of their own."""

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry
from vcsched.kube.keys import SCHEDULING_API

TREE = conf(["gang"], ["predicates", entry("capacity", enableHierarchy=True)])


def tenants(configuration=TREE, allowed=("team",)):
    world = SessionWorld(configuration)
    world.nodes(1, cpu=16)
    world.queue("root")
    world.queue("lab", capability={"cpu": 4}, deserved={"cpu": 4})["spec"]["allowedNamespaces"] = list(allowed)
    return world


def own(world, name, parent="cluster/lab", namespace="team", **spec):
    meta = {"name": name, "namespace": namespace}
    spec = {"parent": parent, **spec}
    return world.add({"apiVersion": SCHEDULING_API, "kind": "NamespaceQueue", "metadata": meta, "spec": spec})
