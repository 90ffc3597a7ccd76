"""Plays a script, and stands in for the controllers of a cluster.

Pods that were deleted, by whomever, are made again as long as their gang is wanted; pods of a node that is gone are
removed. Every request is repeated until it is answered: the faults hit the director's as well.
"""

import threading
import time
from typing import Any

import aiohttp

from tests.support.e2e.api import Api, ApiError, path
from tests.system.soak.checker import Checker
from tests.system.soak.script import GRACE_S, Obj
from tests.system.soak.stage import Stage

PATIENCE_S = 60.0
_AGAIN_S = 0.1
_DONE_BEFORE = {"POST": 409, "DELETE": 404, "PATCH": 404}
_OTHER_GRACE = {"gracePeriodSeconds": str(GRACE_S - 4)}  # what the checker knows evictions by is not ours


class Director:
    """Its public methods are what a step may name; `look_after_pods` is called all the time."""

    def __init__(self, api: Api, stage: Stage, checker: Checker) -> None:
        self._api = api
        self._stage = stage
        self._checker = checker
        self._wanted: dict[str, Obj] = {}  # pods by key
        self._made_at: dict[str, float] = {}
        self._restart = threading.Thread()

    def bring(self, objects: list[Obj]) -> None:
        """Create objects; pods come back from now on when somebody deletes them."""
        for obj in objects:
            if obj["kind"] == "Pod":
                self._wanted[_key(obj)] = obj
            self._create(obj)

    def take_away(self, group: Obj, pods: list[Obj]) -> None:
        """A gang is not wanted any more."""
        meta = group["metadata"]
        self._insist("DELETE", path("PodGroup", meta["namespace"], meta["name"]))
        for pod in pods:
            self._wanted.pop(_key(pod), None)
            self._insist("DELETE", path("Pod", *_key(pod).split("/")), query=_OTHER_GRACE)

    def delete(self, kind: str, name: str) -> None:
        """Delete an object of the cluster."""
        self._insist("DELETE", path(kind, name=name))

    def change(self, kind: str, name: str, patch: Obj) -> None:
        """Merge-patch an object of the cluster, if it is there."""
        self._insist("PATCH", path(kind, name=name), patch)

    def lose_node(self, name: str) -> None:
        """A node and all its pods are gone from one moment to the next."""
        self.delete("Node", name)

    def fault(self, rule: Obj) -> None:
        """Put a fault in force."""
        self._stage.server.fault(rule)

    def configure(self, text: str) -> None:
        """Change `scheduler.conf`."""
        self._stage.configure(text)

    def edit_plugin(self, text: str) -> None:
        """Change the plugin."""
        self._stage.edit_plugin(text)

    def send(self, replica: int, part: str, signal: str) -> None:
        """Send a signal to a scheduler, or to the process that speaks for it."""
        self._stage.replicas[replica].send(part, signal)

    def restart_server(self, down_s: float) -> None:
        """The API server is gone for so long. The script goes on meanwhile, as far as it needs no answers."""
        if not self._restart.is_alive():
            self._restart = threading.Thread(target=self._stage.server.restart, args=(down_s,), daemon=True)
            self._restart.start()

    def look_after_pods(self) -> None:
        """What a job's controller and the collector of pods without a node do."""
        pods, nodes = self._checker.pods.objects, self._checker.nodes.objects
        now = time.monotonic()
        for key, wanted in list(self._wanted.items()):
            if key not in pods and now - self._made_at[key] > 1.0:  # until then the watch may not have shown it
                self._create(wanted)
        for key, pod in list(pods.items()):
            node = pod["spec"].get("nodeName")
            if node and f"/{node}" not in nodes:
                self._insist("DELETE", path("Pod", *key.split("/")), query={"gracePeriodSeconds": "0"})

    # ---------------------------------------------------------------- requests

    def _create(self, obj: Obj) -> None:
        meta = obj["metadata"]
        kind, home = obj["kind"], meta.get("namespace", "")
        mine = {key: value for key, value in meta.items() if key not in ("uid", "creationTimestamp")}
        if kind == "Pod":
            self._made_at[_key(obj)] = time.monotonic()
        self._insist("POST", path(kind, home), {**obj, "metadata": mine})
        if kind == "Queue":
            self._insist("PATCH", path(kind, home, meta["name"]) + "/status", {"status": obj["status"]})

    def _insist(self, method: str, where: str, body: Any = None, query: Obj | None = None) -> None:
        """Until it is done, or was done before: created already, deleted already."""
        give_up = time.monotonic() + PATIENCE_S
        while True:
            try:
                self._api.call(self._api.request(method, where, body, query))
                return
            except (ApiError, aiohttp.ClientError, TimeoutError) as error:  # a fault, or the server restarts
                if isinstance(error, ApiError) and error.code == _DONE_BEFORE[method]:
                    return
                if time.monotonic() > give_up:
                    raise
            time.sleep(_AGAIN_S)


def _key(obj: Obj) -> str:
    return f"{obj['metadata']['namespace']}/{obj['metadata']['name']}"
