"""The PersistentVolumeClaims of pods: finds them, and creates those of StatefulSets and ephemeral volumes."""

import copy
from collections.abc import Iterable

from vcsched.simulator.minting import owner_reference
from vcsched.simulator.storage.registry import Registry, key_of
from vcsched.simulator.storage.resources import BY_PLURAL
from vcsched.simulator.storage.store import Obj

CLAIMS = BY_PLURAL["", "v1", "persistentvolumeclaims"]


def add_templates(registry: Registry, home: str, pod: Obj, templates: Iterable[Obj]) -> None:
    """Add the claims from a StatefulSet's `volumeClaimTemplates` to a new pod, and create those that do not exist yet.

    Each claim is named `<template>-<pod>`, so a replacement pod gets the claims of its predecessor. `home` is the
    namespace.
    """
    volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes") or ()}
    for template in templates:
        name = template["metadata"]["name"]
        claim = f"{name}-{pod['metadata']['name']}"
        _ensure(registry, home, claim, template, {})
        volumes[name] = {"name": name, "persistentVolumeClaim": {"claimName": claim}}
    if volumes:
        pod["spec"]["volumes"] = list(volumes.values())


def make_ephemeral(registry: Registry, pod: Obj) -> None:
    """Create the claims `POD-VOLUME` for a pod's ephemeral volumes. The pod owns them, so they are deleted with it."""
    meta = pod["metadata"]
    for volume in pod["spec"].get("volumes") or ():
        if template := (volume.get("ephemeral") or {}).get("volumeClaimTemplate"):
            owner = {"ownerReferences": [owner_reference(pod)]}
            _ensure(registry, meta["namespace"], f"{meta['name']}-{volume['name']}", template, owner)


def claims_of(pod: Obj) -> list[str]:
    """The keys of the claims that a pod uses."""
    meta, names = pod["metadata"], []
    for volume in pod["spec"].get("volumes") or ():
        if claim := volume.get("persistentVolumeClaim"):
            names.append(claim.get("claimName", ""))
        elif "ephemeral" in volume:
            names.append(f"{meta['name']}-{volume['name']}")
    return [key_of(meta["namespace"], name) for name in names]


def _ensure(registry: Registry, home: str, name: str, template: Obj, further: Obj) -> None:
    if key_of(home, name) not in registry.store.table(CLAIMS.table).objects:
        template = copy.deepcopy(template)
        metadata = {**(template.get("metadata") or {}), "name": name, **further}
        registry.create(CLAIMS, home, {"metadata": metadata, "spec": template.get("spec") or {}})
