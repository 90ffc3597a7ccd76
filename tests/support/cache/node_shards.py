"""A NodeShard object."""


def shard(name, desired, in_use=()):
    spec, status = {"nodesDesired": list(desired)}, {"nodesInUse": list(in_use)}
    return {
        "apiVersion": "shard.volcano.sh/v1alpha1",
        "kind": "NodeShard",
        "metadata": {"name": name},
        "spec": spec,
        "status": status,
    }
