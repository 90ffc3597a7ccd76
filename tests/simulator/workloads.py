"""Submits workloads to the simulator, and binds their pods."""

from typing import Any

from tests.simulator.pods import bind
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World


def template(app: str, **annotations: str) -> dict[str, Any]:
    keys = {f"simulator.vcsched.io/{key.replace('_', '-')}": value for key, value in annotations.items()}
    containers = [{"name": "main", "image": "i"}]
    return {"metadata": {"labels": {"app": app}, "annotations": keys}, "spec": {"containers": containers}}


def submit(server: ApiServer, kind: str, api: str = "apps/v1", **spec: Any) -> None:
    world = World()
    world.nodes(1)
    server.load(world.objects())
    server.create({"apiVersion": api, "kind": kind, "metadata": {"name": "x"}, "spec": spec})


def status(server: ApiServer, kind: str, api: str = "apps/v1") -> dict[str, Any]:
    found: dict[str, Any] = server.objects(kind, api)[0].get("status", {})
    return found


def bind_all(server: ApiServer) -> None:
    for pod in server.objects("Pod"):
        if not pod["spec"].get("nodeName"):
            bind(server, pod["metadata"]["name"])
