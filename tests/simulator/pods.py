"""Binds and deletes pods in the simulator, and reads their phases."""

from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.storage.registry import PODS


def phases(server: ApiServer) -> dict[str, str]:
    return {pod["metadata"]["name"]: pod["status"]["phase"] for pod in server.objects("Pod")}


def bind(server: ApiServer, name: str, node: str = "n-0") -> None:
    server.call(lambda simulation: simulation.registry.bind("default", name, {"target": {"name": node}}))


def delete(server: ApiServer, name: str, **options: object) -> None:
    server.call(lambda simulation: simulation.registry.delete(PODS, "default", name, options))
