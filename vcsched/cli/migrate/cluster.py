"""Reads the objects of Volcano, Kueue, KAI and YuniKorn from a cluster. It sends GET requests only."""

import asyncio
import json
from collections.abc import Collection
from functools import partial

from vcsched.cli.migrate import kai, kueue, volcano, yunikorn
from vcsched.cli.migrate.files import source_of
from vcsched.cli.migrate.model import Difference, InputError, Obj, Source
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError, LoginError
from vcsched.kube.http.kubeconfig import default_paths
from vcsched.kube.http.login import Login
from vcsched.kube.http.paging import pages
from vcsched.kube.keys import SHARD_GROUP

MOST_WORKLOADS = 5_000
"""The most Pods, Jobs or Kueue Workloads to read of each kind. The report only counts these objects."""

_CUSTOM: dict[str, dict[str, tuple[str, ...]]] = {
    "volcano": {volcano.GROUP: ("Queue",), SHARD_GROUP: ("NodeShard",)},
    "kueue": {
        kueue.GROUP: (
            "ClusterQueue", "Cohort", "LocalQueue", "ResourceFlavor", "WorkloadPriorityClass", "AdmissionCheck",
            "MultiKueueCluster", "Topology", "Workload",
        )
    },
    "kai": {kai.GROUP: ("Queue",)},
}  # fmt: skip
_SCHEDULERS = {"volcano": volcano.SCHEDULER, "kai": kai.SCHEDULER, "yunikorn": yunikorn.SCHEDULER}


def read(kubeconfig: str, context: str, systems: Collection[str]) -> tuple[list[Source], list[Difference]]:
    """Fetch the objects of the named scheduling systems, such as "kueue", from a cluster. Raises `InputError`.

    Return the objects, and a note for the report about each kind or path that could not be read in full.
    """
    try:
        return asyncio.run(_Reader(Client(Login.load(kubeconfig or default_paths(), context=context))).run(systems))
    except (LoginError, ApiError) as error:
        raise InputError(f"the cluster cannot be read: {error}; give --kubeconfig, or manifests with -f") from None


class _Reader:
    def __init__(self, client: Client) -> None:
        self._client = client
        self._sources: list[Source] = []
        self._gaps: list[Difference] = []

    async def run(self, systems: Collection[str]) -> tuple[list[Source], list[Difference]]:
        await self._client.open()
        try:
            groups = {group["name"]: group for group in json.loads(await self._client.get("/apis"))["groups"]}
            for system in systems:
                for name, kinds in _CUSTOM.get(system, {}).items():
                    if name in groups:
                        await self._custom(groups[name], set(kinds))
                await self._built_in(system)
        finally:
            await self._client.close()
        return self._sources, self._gaps

    async def _custom(self, group: Obj, kinds: set[str]) -> None:
        """List each kind in the most preferred version of its group that serves it."""
        for version in (each["groupVersion"] for each in (group["preferredVersion"], *group["versions"])):
            for resource in (await self._get(f"/apis/{version}", {})).get("resources", ()):
                if resource["kind"] in kinds and "/" not in resource["name"]:
                    kinds.remove(resource["kind"])
                    await self._list(version, resource["kind"], resource["name"])

    async def _built_in(self, system: str) -> None:
        if system in _SCHEDULERS:
            await self._list("v1", "Pod", "pods", fieldSelector=f"spec.schedulerName={_SCHEDULERS[system]}")
        if system == "kueue":
            await self._list("batch/v1", "Job", "jobs", labelSelector=kueue.QUEUE_LABEL)
            if any(source.kind == "ResourceFlavor" for source in self._sources):  # for their GPU types
                await self._list("v1", "Node", "nodes")
        elif system == "yunikorn":
            for name in yunikorn.CONFIG_MAPS:
                await self._list("v1", "ConfigMap", "configmaps", fieldSelector=f"metadata.name={name}")
        elif system == "volcano":
            for scheduler in await self._list(
                "apps/v1", "Deployment", "deployments", labelSelector="app=volcano-scheduler"
            ):
                volumes = scheduler.pod_field("spec", "volumes") or ()
                names = [volume["configMap"]["name"] for volume in volumes if "configMap" in volume]
                for name in (*names, f"{scheduler.name.removesuffix('-scheduler')}-controller-configmap"):
                    if found := await self._get(f"/api/v1/namespaces/{scheduler.namespace}/configmaps/{name}", {}):
                        self._sources.append(source_of(found))

    async def _list(self, version: str, kind: str, plural: str, **selector: str) -> list[Source]:
        path = f"/{'apis' if '/' in version else 'api'}/{version}/{plural}"
        found: list[Source] = []
        async for page in pages(partial(self._get, path), limit="500", **selector):
            found += [source_of(item | {"apiVersion": version, "kind": kind}) for item in page["items"] or ()]
            if kind in ("Pod", "Job", "Workload") and len(found) >= MOST_WORKLOADS and page["metadata"].get("continue"):
                self._gaps.append(Difference(plural, f"only the first {len(found):,} were read"))
                break
        self._sources += found
        return found

    async def _get(self, path: str, params: dict[str, str]) -> Obj:
        """GET a path and return its JSON, or {} if it does not exist or is forbidden.

        A forbidden path is noted in the report.
        """
        try:
            answer: Obj = json.loads(await self._client.get(path, params))
        except ApiError as error:
            if error.status not in (403, 404):
                raise
            gap = Difference(path, "could not be read (forbidden), so this result may be incomplete")
            if error.status == 403 and gap not in self._gaps:
                self._gaps.append(gap)
            return {}
        return answer
