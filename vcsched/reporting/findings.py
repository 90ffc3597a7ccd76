"""Compares what a pending job needs with what the nodes have, to explain why the job waits.

If the job lacks free resources, that result is cached and shared with identical jobs.
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING, Final

from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.queues.demand import needed_tasks
from vcsched.reporting.misfits import misfit, too_few_nodes
from vcsched.reporting.shortages import shortage
from vcsched.reporting.supply import JobDemand

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.reporting.supply import Supply

_CACHED: Final = 1_000


class Finding:
    """The result of comparing a job's needs with the nodes.

    Three checks run in this order. The first that fails stores its reason, and the other attributes are None.

    - `misfit`: some pod fits no node, even an empty one.
    - `too_few_nodes`: the nodes could not hold all pods, even if empty.
    - `shortage`: too few resources are free.
    """

    def __init__(self, supply: Supply, demand: JobDemand) -> None:
        self.misfit = misfit(supply, demand)
        self.too_few_nodes = None if self.misfit else too_few_nodes(supply, demand)
        self.shortage = None if self.misfit or self.too_few_nodes else shortage(supply, demand)


class Findings:
    """Computes the `Finding` of pending jobs, and caches those that report too few free resources.

    The key is the job's signature. The cache is cleared when an object, a hold or a node's resources change. Other
    findings are not cached, because their messages depend on the job's own pods.
    """

    def __init__(self, supply: Supply) -> None:
        self._supply = supply
        self._version: object = None
        self._shortages: dict[Hashable, tuple[JobDemand, Finding]] = {}

    def of(self, job: Job) -> tuple[JobDemand, Finding]:
        """Return a job's `JobDemand` and `Finding`.

        If the finding comes from the cache, the demand may list the pods of another, identical job.
        """
        supply, signature = self._supply, self._signature(job)
        if signature is not None:
            if self._version != (version := (supply.version(), supply.state.changes)):
                self._version, self._shortages = version, {}
            if (known := self._shortages.get(signature)) is not None:
                equal, finding = known
                return JobDemand(job, equal.needs, equal.kinds, equal.nodes, equal.gpu_nodes), finding
        demand = supply.demand_of(job)
        finding = Finding(supply, demand)
        if signature is not None and finding.shortage and len(self._shortages) < _CACHED:
            self._shortages[signature] = demand, finding
        return demand, finding

    def _signature(self, job: Job) -> Hashable | None:
        """Return the cache key of a job: every field that `Supply.demand_of` and `shortage` read.

        Return None, which means "do not cache", if the job has placed pods or recorded filter failures. The finding
        then depends on these too.
        """
        if job.fit_errors or not job.is_all_pending():
            return None
        minimum = (*(job.min_resources or {}).items(), *(job.min_types or {})) if job.pending_phase else ()
        tasks, health = needed_tasks(job), self._supply.state.part(NodeHealth)
        forms = tuple([(task.form, task.request) for task in tasks])
        lengths = tuple([(health.runs_into(task), health.length_s(task)) for task in tasks]) if health.starts else ()
        nodes = self._supply.usable.groups_of(job), self._supply.gpu_rule(job)
        return job.namespace, nodes, job.min_available, minimum, forms, lengths
