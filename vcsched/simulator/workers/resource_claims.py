"""The simulated resource claim controller: it creates claims from templates, and deallocates those of ended pods.

It allocates no devices; that is the scheduler's job. A claim that a pod owns is deleted with the pod, like every owned
object.
"""

import asyncio
import contextlib

from vcsched.kube import keys
from vcsched.simulator.devices import generated_claim
from vcsched.simulator.storage.errors import ApiError
from vcsched.simulator.storage.registry import PODS, Registry, key_of
from vcsched.simulator.storage.resources import BY_PLURAL
from vcsched.simulator.storage.store import Change, Obj, Table

_TICK_S = 0.05
_UNREADABLE = (ApiError, AttributeError, LookupError, TypeError)  # what the real API server would have refused
_CLAIMS = BY_PLURAL["resource.k8s.io", "v1", "resourceclaims"]
_TEMPLATES = BY_PLURAL["resource.k8s.io", "v1", "resourceclaimtemplates"]


class ResourceClaims:
    """Simulates the resource claim controller: it creates claims from templates, and releases those of ended pods."""

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        self._claims, self._templates, self._pods = (registry.store.table(r.table) for r in (_CLAIMS, _TEMPLATES, PODS))
        self._dirty_pods: dict[str, None] = {}
        self._dirty_claims: dict[str, None] = {}
        self._without_template: dict[str, None] = {}
        self._claims_of: dict[str, set[str]] = {}  # by uid of the pods that they are reserved for
        registry.store.listeners.append(self._saw)

    async def run(self) -> None:
        """Reconcile the changed pods and claims in a loop, until cancelled."""
        while True:
            pods, self._dirty_pods = self._dirty_pods, {}
            claims, self._dirty_claims = self._dirty_claims, {}
            for keys_of, table, handle in ((pods, self._pods, self._create), (claims, self._claims, self._free)):
                for key in keys_of:
                    with contextlib.suppress(*_UNREADABLE):
                        handle(key, table.objects[key].obj)
            await asyncio.sleep(_TICK_S)

    def _saw(self, table: Table, change: Change) -> None:
        key, obj = change.version.key, change.version.obj
        if table is self._claims:
            self._dirty_claims[key] = None
        elif table is self._templates:
            self._dirty_pods |= self._without_template
            self._without_template = {}
        elif table is self._pods and (change.type == "DELETED" or _has_ended(obj)):
            self._dirty_claims |= dict.fromkeys(self._claims_of.pop(obj["metadata"]["uid"], ()))
        elif table is self._pods and obj["spec"].get("resourceClaims"):
            self._dirty_pods[key] = None

    def _create(self, key: str, pod: Obj) -> None:
        home, known = pod["metadata"]["namespace"], pod["status"].get("resourceClaimStatuses") or []
        created = []
        for entry in pod["spec"]["resourceClaims"]:
            name = entry.get("resourceClaimTemplateName")
            if not name or any(status["name"] == entry["name"] for status in known):
                continue
            template = self._templates.objects.get(key_of(home, name))
            if template is None:
                self._without_template[key] = None
                continue
            claim = self._registry.create(_CLAIMS, home, generated_claim(pod, entry["name"], template.obj)).obj
            created.append({"name": entry["name"], "resourceClaimName": claim["metadata"]["name"]})
        if created:
            status = {**pod["status"], "resourceClaimStatuses": [*known, *created]}
            self._registry.store.put(self._pods, key, {**pod, "metadata": dict(pod["metadata"]), "status": status})

    def _free(self, key: str, claim: Obj) -> None:
        meta, status = claim["metadata"], claim.get("status") or {}
        consumers = status.get("reservedFor") or []
        left = [each for each in consumers if each.get("resource") != "pods" or self._is_alive(meta["namespace"], each)]
        for consumer in left:
            self._claims_of.setdefault(consumer["uid"], set()).add(key)
        is_ours = keys.CLAIM_FINALIZER in meta.get("finalizers", ())
        if not left and is_ours and (status.get("allocation") is not None or "deletionTimestamp" in meta):
            meta = {**meta, "finalizers": [each for each in meta["finalizers"] if each != keys.CLAIM_FINALIZER]}
            self._registry.store.put(self._claims, key, {**claim, "metadata": meta, "status": {}})
            if "deletionTimestamp" in meta and not meta["finalizers"]:
                self._registry.delete(_CLAIMS, meta["namespace"], meta["name"], {})
        elif len(left) < len(consumers):
            changed = {**claim, "metadata": dict(meta), "status": {**status, "reservedFor": left}}
            self._registry.store.put(self._claims, key, changed)

    def _is_alive(self, namespace: str, consumer: Obj) -> bool:
        pod = self._pods.objects.get(key_of(namespace, consumer["name"]))
        return pod is not None and pod.obj["metadata"]["uid"] == consumer["uid"] and not _has_ended(pod.obj)


def _has_ended(pod: Obj) -> bool:
    return pod.get("status", {}).get("phase") in ("Succeeded", "Failed")
