"""Installs the kinds of operators, and loads their objects."""

from tests.support.workloads.operators import definition


def install(server, objects):
    for api_version, kind in {(obj["apiVersion"], obj["kind"]) for obj in objects}:
        if kind == "CronJob" or ("." in api_version and kind != "PriorityClass"):
            server.create(definition(api_version, kind))


def load(server, objects):
    """Create an operator's objects, pods first. The server's own controllers create the pods of Jobs."""
    for obj in reversed(objects):
        owner = obj["metadata"].get("ownerReferences", [{}])[0].get("kind")
        if obj["kind"] not in ("ReplicaSet", "StatefulSet") and (obj["kind"], owner) != ("Pod", "Job"):
            server.load([obj])
