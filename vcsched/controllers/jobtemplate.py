"""The JobTemplate controller: lists the jobs that were created from a template in its status (spec 09 §12)."""

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.objects import Obj, annotations_of, labels_of, name_of, namespace_of, without_empty
from vcsched.controllers.pods import Pods
from vcsched.controllers.settings import Settings
from vcsched.controllers.store import Index
from vcsched.controllers.workqueue import WorkQueue
from vcsched.kube import keys


class JobTemplateController:
    """Lists the jobs that were created from each JobTemplate in its `status.jobDependsOnList`."""

    def __init__(self, cluster: Cluster, pods: Pods, settings: Settings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._templates = cluster.stores[kinds.JOB_TEMPLATE]
        self._work = WorkQueue("jobtemplate", self._reconcile)
        self._jobs = Index(cluster.stores[kinds.JOB], _template_key, self._work.add)
        self._templates.subscribe(self._work.add_changed)

    async def run(self) -> None:
        await self._work.run(self._settings.workers)

    async def _reconcile(self, key: str) -> None:
        if (template := self._templates.get(key)) is not None:
            status = without_empty({"jobDependsOnList": sorted(map(name_of, self._jobs.get(key)))})
            await self._cluster.set_status(kinds.JOB_TEMPLATE, template, status)


def _template_key(job: Obj) -> str:
    origin = labels_of(job).get(keys.CREATED_BY_TEMPLATE) or annotations_of(job).get(keys.CREATED_BY_TEMPLATE, "")
    namespace, _, name = origin.partition(".")
    return f"{namespace}/{name}" if namespace == namespace_of(job) else ""
