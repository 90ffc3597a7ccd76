"""The admission webhook, served by kopf under Volcano's paths such as `/jobs/validate`."""

import logging
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import kopf

from vcsched import reading
from vcsched.controllers import cronjob, hypernode, jobflow, kinds
from vcsched.controllers.admission import pods, queues
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.job import validation
from vcsched.controllers.job.spec import read_job, with_defaults
from vcsched.controllers.objects import Obj, annotations_of, at, is_deleting, is_name, merge_patch
from vcsched.controllers.settings import Settings, WebhookSettings
from vcsched.controllers.store import Index
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads.admission import routing

log = logging.getLogger(__name__)

Mutation = Callable[[Obj], Awaitable[Obj]]
"""Returns the merge patch for a new object."""
Validation = Callable[[Obj | None, Obj], Awaitable[list[str]]]
"""Returns why an object is refused, given its old version and its new one."""


class Webhook:
    """The admission handlers that set defaults in Volcano's objects and in pods, and validate Volcano's objects.

    The constructor raises `ValueError` if the file of `--admission-conf` cannot be used.
    """

    def __init__(self, cluster: Cluster, settings: Settings, files: WebhookSettings) -> None:
        self._cluster = cluster
        self._settings = settings
        self._files = files
        self._queues = cluster.stores[kinds.QUEUE]
        self._children = Index(self._queues, lambda queue: at(queue, "spec", "parent") or "")
        self._tree = queues.Tree(self._queues.objects, self._children.get)
        self._conf_text = ""
        self._groups: tuple[pods.ResourceGroup, ...] = ()
        self._load_groups()

    def register(self, registry: kopf.OperatorRegistry) -> None:
        # kopf logs each refusal as an error of the handler; the user has been told already.
        logging.getLogger("kopf.objects").addFilter(lambda record: "failed permanently" not in record.getMessage())
        mutations: dict[Resource, Mutation] = {
            kinds.POD: self._mutate_pod,
            kinds.JOB: self._mutate_job,
            kinds.QUEUE: self._mutate_queue,
            kinds.POD_GROUP: self._mutate_group,
        }
        validations: dict[Resource, Validation] = {
            kinds.JOB: self._validate_job,
            kinds.QUEUE: self._validate_queue,
            kinds.POD_GROUP: self._validate_group,
            kinds.CRON_JOB: self._validate_cron,
            kinds.JOB_FLOW: _by_itself(jobflow.flaw),
            kinds.HYPER_NODE: _by_itself(hypernode.pattern_flaw),
        }
        for resource, mutation in mutations.items():
            selector = resource.group, resource.version, resource.plural
            kopf.on.mutate(*selector, id=f"{resource.plural}/mutate", registry=registry)(_mutating(mutation))
        for resource, check in validations.items():
            selector = resource.group, resource.version, resource.plural
            kopf.on.validate(*selector, id=f"{resource.plural}/validate", registry=registry)(self._validating(check))

    def _validating(self, check: Validation) -> Any:
        async def handler(body: Any, old: Any, operation: str, **_: Any) -> None:
            obj, before = dict(body), dict(old) if old else None
            if operation == "DELETE":
                is_queue = obj.get("kind") == kinds.QUEUE.kind
                found = [self._tree.deletion_refusal(obj, self._settings.queue_rules)] if is_queue else []
            elif is_deleting(obj) or (at(before, "spec"), annotations_of(before)) == (
                obj.get("spec", {}),
                annotations_of(obj),
            ):
                return  # finalizers and labels of an object that was admitted earlier
            else:
                try:
                    found = await check(before, obj)
                except ValueError as error:
                    found = [str(error)]
            if any(found):
                raise kopf.AdmissionError("; ".join(found), code=400)

        return handler

    # ---------------------------------------------------------------- mutations

    async def _mutate_pod(self, pod: Obj) -> Obj:
        try:
            self._load_groups()
        except ValueError as error:
            log.warning("%s; the earlier resource groups stay in force", error)
        return {"spec": pods.spec_changes(pod, self._groups, self._settings.scheduler_names)}

    async def _mutate_job(self, job: Obj) -> Obj:
        given = job.get("spec") or {}
        spec = given | {"queue": given.get("queue") or await self._cluster.namespace_queue(job)}
        try:
            return {"spec": merge_patch(given, with_defaults(spec, self._settings.scheduler_names[0]))}
        except ValueError:  # the validation says why
            return {}

    async def _mutate_queue(self, queue: Obj) -> Obj:
        return queues.defaults(queue)

    async def _mutate_group(self, group: Obj) -> Obj:
        if at(group, "spec", "queue") != "default":
            return {}
        name = await self._cluster.namespace_queue(group)
        return {"spec": {"queue": name}} if name else {}

    def _load_groups(self) -> None:
        """Read `--admission-conf` again if its text has changed."""
        if not self._files.conf_file:
            return
        try:
            text = reading.read_text(Path(self._files.conf_file), reading.MOST_BYTES)
            if text != self._conf_text:
                self._conf_text = text
                self._groups = pods.read_groups(text)
        except (OSError, ValueError) as error:
            raise ValueError(f"cannot read {self._files.conf_file}: {error}") from None

    # ---------------------------------------------------------------- validations

    async def _validate_job(self, old: Obj | None, new: Obj) -> list[str]:
        job = read_job(new, self._settings.scheduler_names[0])
        found = validation.flaws(job, self._settings.disabled_plugins)
        if old is None:
            name = job.spec.queue
            found += filter(None, [validation.queue_flaw(name, await self._queue(name), len(self._children.get(name)))])
        return found

    async def _validate_queue(self, old: Obj | None, new: Obj) -> list[str]:
        await self._queue(at(new, "spec", "parent") or "")
        return self._tree.refusals(old, new, self._settings.queue_rules)

    async def _validate_group(self, old: Obj | None, new: Obj) -> list[str]:
        await self._queue(at(new, "spec", "queue") or "")
        return queues.group_flaws(new, self._queues.objects) if old is None else []

    async def _validate_cron(self, old: Obj | None, new: Obj) -> list[str]:
        cronjob.schedule_of(new)
        job = {
            "metadata": {"name": f"{new['metadata']['name']}-00000000"},
            "spec": at(new, "spec", "jobTemplate", "spec"),
        }
        found = validation.flaws(read_job(job, self._settings.scheduler_names[0]), self._settings.disabled_plugins)
        return [f"spec.jobTemplate.{text}" for text in found]

    async def _queue(self, name: str) -> Obj | None:
        """Return a queue by name, or None.

        A queue that is not in the cache is fetched from the API server, since the same `kubectl apply` may have just
        created it.
        """
        return self._queues.get(name) or (await self._cluster.get(kinds.QUEUE, name) if is_name(name) else None)


def register_pod_rules(registry: kopf.OperatorRegistry, scheduler_names: tuple[str, ...]) -> None:
    """Register the two pod mutations that MutatingAdmissionPolicies make from Kubernetes 1.36 on.

    One sets a new pod's `schedulerName`. The other marks an interrupted pod as failed although it exited with code 0.
    Neither needs any object from the cluster.
    """

    async def route(pod: Obj) -> Obj:
        """Return the patch that assigns a pod to this scheduler.

        The match conditions in the chart's webhook configuration decide for which pods this handler is called.
        """
        return routing(pod, scheduler_names)

    selector = kinds.POD.group, kinds.POD.version, kinds.POD.plural
    kopf.on.mutate(*selector, id="pods/route", registry=registry)(_mutating(route))
    kopf.on.mutate(*selector, id="pods/interrupted", subresource="status", registry=registry)(_fail_interrupted)


def _mutating(mutation: Mutation) -> Any:
    async def handler(body: Any, patch: Any, operation: str, **_: Any) -> None:
        if operation == "CREATE":
            patch.update(await mutation(dict(body)))

    return handler


async def _fail_interrupted(*, body: kopf.Body, patch: kopf.Patch, **_: Any) -> None:
    """Change the phase in a pod's status update from Succeeded to Failed, because the pod was interrupted.

    This does the same as the admission policy in `deploy/admission/interruptions`, whose match conditions also decide
    which updates are sent here.

    The function must not raise an exception. kopf would then deny the status update, and `failurePolicy: Ignore` does
    not override a denial.
    """
    patch.status.update(phase="Failed", reason=body.status.get("reason") or "Interrupted")


def _by_itself(flaw: Callable[[Obj], str]) -> Validation:
    async def check(old: Obj | None, new: Obj) -> list[str]:
        return [flaw(new)]

    return check
