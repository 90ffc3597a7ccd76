"""Creates and deletes what a vcjob needs besides its pods: claims, the objects of its plugins, and its PodGroup.

If a claim or a plugin's object already exists and belongs to something else, it is used as it is, and never changed or
deleted.
"""

import asyncio

from vcsched.controllers import kinds, quota
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.job import lifecycle, manifests
from vcsched.controllers.job.plugins.base import Companion, Plugin
from vcsched.controllers.job.spec import Job
from vcsched.controllers.objects import (
    Note,
    Obj,
    annotations_of,
    at,
    is_deleting,
    is_owned_by,
    key_of,
    merge_patch,
    name_of,
    owned_meta,
    owner_key,
    picked,
    without_empty,
)
from vcsched.kube.keys import REASON_SETTING_IGNORED, TASK_STAGES
from vcsched.kube.objects.kinds import Resource


class Waiting(Exception):
    """Raised if an object that a vcjob needs is missing, or is left over from an earlier vcjob of the same name.

    The vcjob waits; this is not a failure.
    """


class Resources:
    """Creates and deletes the claims, plugin objects and PodGroups of vcjobs.

    Methods that take `status` record in `status` what they have created.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._groups = cluster.stores[kinds.POD_GROUP]
        self._classes = cluster.stores[kinds.PRIORITY_CLASS]

    def group_of(self, job: Job) -> Obj | None:
        """Return the job's PodGroup. Old versions of Volcano named it like the job."""
        legacy = self._groups.get(key_of(job.obj))
        if legacy is not None and is_owned_by(legacy, job.obj):
            return legacy
        return self._groups.get(f"{job.namespace}/{manifests.group_name(job)}")

    async def sync_group(self, job: Job, *, was_synced: bool) -> None:
        """Create a vcjob's PodGroup, or update the PodGroup's fields that are derived from the vcjob.

        `was_synced` says that the PodGroup has already matched this generation of the vcjob. A difference then means
        that the PodGroup was edited, and an event says that the edit was undone.
        """
        wanted = manifests.pod_group(job, lambda name: at(self._classes.get(name), "value") or 0)
        group = self.group_of(job) or (await self._cluster.ensure(kinds.POD_GROUP, wanted))[0]
        old, new = (picked(one.get("spec") or {}, manifests.SYNCED_FIELDS) for one in (group, wanted))
        old.setdefault("minMember", 0)
        patch = merge_patch(old, new)
        if quota.amounts(old.get("minResources")) == quota.amounts(new.get("minResources")):
            patch.pop("minResources", None)
        changes = without_empty({"spec": patch}) | manifests.annotation_changes(group, job.obj)
        if (stages := annotations_of(wanted).get(TASK_STAGES)) != annotations_of(group).get(TASK_STAGES):
            changes.setdefault("metadata", {"annotations": {}})["annotations"][TASK_STAGES] = stages
        if not changes:
            return
        spec = (await self._cluster.patch(kinds.POD_GROUP, group, changes))["spec"]
        patch.pop("minResources", None)  # it also follows PriorityClasses
        if was_synced and (undone := [name for name in patch if spec.get(name) != old.get(name)]):
            text = f"the change of spec.{', spec.'.join(undone)} is undone; change vcjob {job.name} instead"
            self._cluster.record(kinds.POD_GROUP, group, Note(REASON_SETTING_IGNORED, text))

    async def sync_claims(self, job: Job, status: Obj) -> None:
        """Create the PersistentVolumeClaims that a vcjob defines in `spec.volumes`.

        Raises `Waiting` if a claim that the vcjob refers to only by name does not exist, or if one that it defines is
        left over. The spec of a vcjob that was exported and created again names the claims of the earlier one.
        """
        for position, volume in enumerate(job.spec.volumes):
            name = job.claim_name(position)
            if at(status, "controlledResources", f"volume-pvc-{name}"):
                continue
            if volume.volume_claim is not None:
                claim = {"metadata": owned_meta(kinds.JOB, job.obj, name), "spec": volume.volume_claim}
                _await_leftover(job, kinds.CLAIM, (await self._cluster.ensure(kinds.CLAIM, claim))[0])
            elif await self._cluster.get(kinds.CLAIM, f"{job.namespace}/{name}") is None:
                raise Waiting(f"pvc {name} is not found, the job will be in the Pending state until the PVC is created")
            lifecycle.set_resource(status, f"volume-pvc-{name}", name)

    async def sync_plugins(self, job: Job, plugins: list[Plugin], status: Obj) -> None:
        """Create the objects of the plugins, or update the host lists in them. Raises `Waiting`."""
        for plugin in plugins:
            exists = at(status, "controlledResources", lifecycle.PLUGIN + plugin.name)
            for companion in plugin.companions():
                if not exists or companion.data:
                    await self._sync_companion(job, companion, bool(exists))
            lifecycle.set_resource(status, lifecycle.PLUGIN + plugin.name, plugin.name)

    async def delete_plugin_objects(self, job: Job, plugins: list[Plugin], status: Obj) -> None:
        for companion in (companion for plugin in plugins for companion in plugin.companions()):
            found = await self._cluster.get(companion.resource, f"{job.namespace}/{companion.name}")
            if found is not None and is_owned_by(found, job.obj):
                await self._cluster.delete(companion.resource, found)
        for name in list(status.get("controlledResources", ())):
            if name.startswith(lifecycle.PLUGIN):
                lifecycle.set_resource(status, name, "")

    async def _sync_companion(self, job: Job, companion: Companion, exists: bool) -> None:
        resource = companion.resource
        found = await self._cluster.get(resource, f"{job.namespace}/{companion.name}") if exists else None
        if found is None:
            obj = {"metadata": owned_meta(kinds.JOB, job.obj, companion.name), **companion.body}
            if companion.data:
                generated = await asyncio.to_thread(companion.generate) if companion.generate else {}
                obj["data"] = companion.data | generated
            found, _ = await self._cluster.ensure(resource, obj)
        _await_leftover(job, resource, found)
        if is_owned_by(found, job.obj) and picked(found.get("data") or {}, companion.data) != companion.data:
            await self._cluster.patch(resource, found, {"data": companion.data})


def _await_leftover(job: Job, resource: Resource, found: Obj) -> None:
    """Raise `Waiting` if an object is being deleted, or will be because it belongs to an earlier vcjob of this name."""
    if is_deleting(found) or (owner_key(found, kinds.JOB) == key_of(job.obj) and not is_owned_by(found, job.obj)):
        raise Waiting(f"{resource.kind} {name_of(found)} of an earlier job of this name is not deleted yet")
