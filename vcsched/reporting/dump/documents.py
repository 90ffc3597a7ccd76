"""Tasks, nodes, jobs and queues as the JSON values that Volcano sends to extenders (spec 06 §8.4). The format is that
of the cache dump, plus all annotations. API objects have only the fields that the scheduler reads."""

from collections import Counter
from typing import TYPE_CHECKING, Any

import msgspec

from vcsched.kube.keys import HIERARCHY, HIERARCHY_WEIGHTS, LAST_APPLIED, REVOCABLE_ZONE
from vcsched.model.status import DUMP_CODE
from vcsched.reporting.dump.jobs import job_document
from vcsched.reporting.dump.nodes import count_images, node_document, task_document
from vcsched.reporting.dump.values import Resources

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Object
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class Documents:
    """Builds the JSON that extenders get in one session.

    The JSON of a node is cached until the node's tasks or their statuses change.
    """

    def __init__(self, ssn: Session) -> None:
        self._state = ssn.cluster_state
        self._resources = Resources(ssn.space)
        self._images: Counter[str] | None = None
        self._nodes: dict[Node, tuple[list[tuple[Task, int]], msgspec.Raw]] = {}

    def task(self, task: Task) -> dict[str, Any]:
        return _with_pod(task_document(task, self._resources), task)

    def node(self, node: Node) -> msgspec.Raw:
        tasks = [(task, task.status) for task in node.tasks.values()]
        cached = self._nodes.get(node)
        if cached is None or cached[0] != tasks:
            if self._images is None:
                self._images = count_images(self._state)
            document = node_document(self._state, node, self._resources, self._images)
            _annotate(document["Node"], node.obj)
            for task in node.tasks.values():
                _with_pod(document["Tasks"][task.key], task)
            cached = self._nodes[node] = tasks, msgspec.Raw(msgspec.json.encode(document))
        return cached[1]

    def job(self, job: Job) -> dict[str, Any]:
        document = job_document(self._state, job, self._resources)
        document["NodesFitErrors"] = {}  # the dump has texts where Go expects structs
        document["TaskStatusIndex"] = {}
        for uid, task in job.tasks.items():
            own = _with_pod(document["Tasks"][uid], task)
            document["TaskStatusIndex"].setdefault(str(DUMP_CODE[task.status]), {})[uid] = own
        if job.obj is not None:
            _annotate(document["PodGroup"], job.obj)
        else:  # in Volcano every job has a PodGroup
            spec = {"minMember": job.min_available, "queue": job.queue_name}
            document["PodGroup"] = {"metadata": {"name": job.name, "namespace": job.namespace}, "spec": spec}
        return document

    def queue(self, queue: Queue) -> dict[str, Any]:
        annotations = queue.obj.metadata.annotations
        return {
            "UID": queue.name,
            "Name": queue.name,
            "Weight": queue.weight,
            "Weights": annotations.get(HIERARCHY_WEIGHTS, ""),
            "Hierarchy": annotations.get(HIERARCHY, ""),
            "Queue": _annotate(msgspec.to_builtins(queue.obj), queue.obj),
        }

    def session(self) -> dict[str, Any]:
        """Return the document of the whole cluster, which an extender gets in `onSessionOpen`."""
        state, nodes = self._state, self._state.nodes_by_name
        statuses = {
            namespace: {name: msgspec.to_builtins(quota.status) for name, quota in quotas.items()}
            for namespace, quotas in state.quotas.items()
        }
        return {
            "Jobs": {key: self.job(job) for key, job in state.attached.items()},
            "Nodes": {name: self.node(node) for name, node in nodes.items()},
            "Queues": {name: self.queue(queue) for name, queue in state.queues.items()},
            "NamespaceInfo": {name: {"Name": name, "QuotaStatus": quotas} for name, quotas in statuses.items()},
            "RevocableNodes": {
                name: self.node(node) for name, node in nodes.items() if node.labels.get(REVOCABLE_ZONE)
            },
            "NodeList": None,
        }


def _with_pod(document: dict[str, Any], task: Task) -> dict[str, Any]:
    document["PodAnnotations"] = _annotate(document["Pod"], task.pod)["metadata"]["annotations"]
    return document


def _annotate(plain: dict[str, Any], obj: Object) -> dict[str, Any]:
    """Copy the annotations of `obj` into its JSON form `plain`, and return `plain`.

    kubectl's last-applied annotation is left out, because it may hold secrets.
    """
    plain["metadata"]["annotations"] = {
        key: text for key, text in obj.metadata.annotations.items() if key != LAST_APPLIED
    }
    return plain
