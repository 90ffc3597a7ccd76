"""The fairshare plugin, which orders the namespaces and users inside a queue by their past usage (spec 11 A).

It can also refuse to admit the jobs of a namespace that holds its fair share already. The usage history survives a
reload of the configuration. `between_queues` uses the same history to compare whole queues.
"""

import logging
import math
from typing import TYPE_CHECKING, Any, override

from vcsched.framework.plugin import ABSTAIN, REJECT, ConfigMaps, Fit, PastUse, Plugin, compare
from vcsched.kube.keys import FAIRSHARE_WEIGHT
from vcsched.metrics.namespaces import NamespaceUse
from vcsched.model.amounts import resources
from vcsched.model.waiting import messages
from vcsched.plugins.fairshare.between_queues import QueueHistory
from vcsched.plugins.fairshare.ledger import WHOLE_QUEUE, UsageLedger, is_user
from vcsched.plugins.fairshare.settings import Settings
from vcsched.plugins.fairshare.shares import max_min
from vcsched.plugins.fairshare.storage import Storage
from vcsched.plugins.fairshare.tenants import Tenants

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Namespace
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

_EQUAL = 1.0  # uses that differ by no more count as equal
_GAUGES_S = 5.0


class FairShare(Plugin):
    name = "fairshare"

    _ssn: Session
    _storage: Storage
    _tenants: Tenants
    _queues: QueueHistory
    _namespaces: Mapping[str, Namespace]

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._settings = Settings(args)
        self.ledger = UsageLedger(self._settings.half_life_s, 0.0)
        self._has_begun = False
        self._now = 0.0
        self._gauges_at = -math.inf
        self._uses: dict[tuple[str, str], float] = {}  # by queue and tenant, as of the start of this session
        self._shares: dict[str, dict[str, float]] = {}  # the same of max-min shares
        self._bad_weights: dict[str, str] = {}  # by namespace, as last reported

    @override
    def prefetch_state(self, config_maps: ConfigMaps, state: dict[str, Any], steady: float) -> None:
        self._adopt(state)
        if self._settings.persists:
            self._storage.request(config_maps, self._settings, steady)

    def _adopt(self, state: dict[str, Any]) -> None:
        """Take over the usage ledger of the previous configuration, if it had one."""
        self.ledger, self._storage = state.setdefault(self.name, (self.ledger, Storage(self.ledger)))

    @override
    def open(self, ssn: Session) -> None:
        settings = self._settings
        self._ssn, self._now, self._uses, self._shares = ssn, ssn.now, {}, {}
        if not self._has_begun:
            self._begin(ssn)
        self._tenants.begin(ssn)
        for resource in settings.resources:
            self.ledger.set_capacity(resource, self._total(resource), ssn.now)
        is_loading = False
        if settings.persists and ssn.options.is_live:
            self._storage.load(ssn, settings)
            is_loading = self._storage.is_awaited(ssn, settings)
        if is_loading:
            ssn.pre_predicate.add(self, self.awaits_history)
        if self._tenants.contested:  # otherwise jobs keep their cached order
            ssn.job_order.add(self, self.less_used_first)
        if settings.has_gate:
            ssn.job_enqueueable.add(self, self.vote)
        if self._tenants.contested or settings.has_gate:
            ssn.ledgers.add(self, self._tenants)
        if settings.history_weight:
            self._queues.open(self, ssn, is_loading=is_loading)

    def _begin(self, ssn: Session) -> None:
        self._has_begun, self._namespaces = True, ssn.cluster.namespaces
        self._adopt(ssn.plugin_state)
        self.ledger.began = self.ledger.began or ssn.now
        self.ledger.restart(self._settings.half_life_s, ssn.now)
        self._tenants = Tenants(self._settings, self.ledger)
        self._queues = QueueHistory(self._settings, self.ledger)

    @override
    def close(self, ssn: Session) -> None:
        if self._settings.persists and ssn.options.is_live:
            self._storage.save(ssn, self._settings)
        if self._gauges_at + _GAUGES_S <= ssn.steady:
            self._gauges_at = ssn.steady
            self.ledger.prune(ssn.now)
            gauges = []
            for queue in [queue for name, queue in ssn.queues.items() if self._settings.covers(name)]:
                with ssn.isolate(queue):
                    gauges += self._gauges(queue)
            ssn.metrics.namespaces.show(gauges)

    def awaits_history(self, task: Task) -> Fit:
        """Refuse every pod while the stored usage history is being read after a restart.

        Otherwise the first sessions would order jobs as if nobody had used anything.
        """
        return Fit.error("the scheduler is reading the fairshare history")

    # ------------------------------------------------------------------ order

    def less_used_first(self, a: Job, b: Job) -> int:
        """Compare two jobs of one queue, so that the job whose namespace has used less comes first.

        Past usage counts first, and then what the namespaces hold now. Two jobs of the same namespace are compared in
        the same way by their users.
        """
        queue = a.queue_name
        if queue != b.queue_name or queue not in self._tenants.contested:
            return 0
        of_a, of_b, level = self._tenants.names(a), self._tenants.names(b), int(a.namespace == b.namespace)
        if of_a == of_b or not of_a or not of_b:
            return 0
        one, other = self._use(queue, of_a[level]), self._use(queue, of_b[level])
        if abs(one - other) > _EQUAL:
            return compare(one, other)
        by_held = compare(self._held(queue, of_a[level]), self._held(queue, of_b[level]))
        # Equal namespaces go by name: by the age of jobs, the order of their users would not be transitive.
        return by_held or (compare(a.namespace, b.namespace) if self._settings.has_users else 0)

    def _use(self, queue: str, tenant: str) -> float:
        use = self._uses.get((queue, tenant))
        if use is None:
            factors, weight = self._settings.weights_of(queue).items(), self._weight(tenant)
            use = sum(self.ledger.used((queue, tenant, name), self._now) * factor for name, factor in factors)
            use = self._uses[queue, tenant] = use / weight if weight else math.inf
        return use

    def _held(self, queue: str, tenant: str) -> float:
        found = self._tenants.of[queue].get(tenant)
        if found is None:
            return 0.0
        held = sum(found.held[name] * factor for name, factor in self._settings.weights_of(queue).items())
        return held / (self._weight(tenant) or 1.0)

    def _weight(self, namespace: str) -> float:
        obj = self._namespaces.get(namespace)
        text = obj.metadata.annotations.get(FAIRSHARE_WEIGHT, "1") if obj is not None else "1"
        try:
            weight = float(text)
        except ValueError:
            weight = -1.0
        if 0 <= weight < math.inf:
            return weight
        if self._bad_weights.get(namespace) != text:
            self._bad_weights[namespace] = text
            way_out = "write a number of 0 or more; the default 1 is used"
            log.warning("plugin fairshare: Namespace %s: %s is %r; %s", namespace, FAIRSHARE_WEIGHT, text[:60], way_out)
        return 1.0

    # ------------------------------------------------------------------ admission

    def vote(self, job: Job) -> int:
        """Reject a job's admission if its namespace already holds its fair share of the queue; otherwise abstain.

        Only one resource counts, which `fairshare.resourceKey` or the queue's own override of it names. A job that does
        not request this resource is never rejected.
        """
        queue, ssn = job.queue, self._ssn
        if queue is None or not self._settings.covers(queue.name):
            return ABSTAIN
        name, share = self._settings.key_of(queue.name), self.shares(queue).get(job.namespace)
        asks = (
            any(task.request.get(name) for task in job.tasks.values())
            if job.tasks
            else (job.min_resources or {}).get(name)
        )
        if share is None or not asks or (held := self._tenants.of[queue.name][job.namespace].held[name]) < share:
            return ABSTAIN
        facts = {"resource": name, "used": resources.human(name, held), "share": resources.human(name, round(share))}
        ssn.refusals.record(job, messages.OVER_FAIR_SHARE(namespace=job.namespace, queue=queue.name, **facts))
        ssn.retry_on(job, None)
        return REJECT

    def shares(self, queue: Queue) -> dict[str, float]:
        """Return each namespace's max-min fair share of the queue's capability.

        If the queue has no capability, the whole cluster is divided instead.
        """
        if queue.name not in self._shares:
            name, ssn = self._settings.key_of(queue.name), self._ssn
            column = ssn.space.index.get(name)
            limit = 0.0 if column is None else float(ssn.limits.stated[column, queue.row])
            needs = {key: each.need for key, each in self._tenants.of.get(queue.name, {}).items() if not is_user(key)}
            weights = {namespace: self._weight(namespace) for namespace in needs}
            self._shares[queue.name] = max_min(limit if 0 < limit < math.inf else self._total(name), needs, weights)
        return self._shares[queue.name]

    def _total(self, resource: str) -> float:
        column = self._ssn.space.index.get(resource)
        return 0.0 if column is None else float(self._ssn.total[column])

    # ------------------------------------------------------------------ reports

    @override
    def past_use(self, queue: Queue) -> list[PastUse]:
        ledger, now = self.ledger, self._now
        return [
            PastUse(namespace, resource, ledger.value(account, now) / ledger.horizon_s, ledger.half_life_s)
            for namespace, accounts in ledger.accounts.get(queue.name, {}).items()
            if not is_user(namespace)
            for resource, account in accounts.items()
        ]

    def _gauges(self, queue: Queue) -> list[NamespaceUse]:
        name, shares = self._settings.key_of(queue.name), self.shares(queue)
        scale = resources.scale(name)
        return [
            NamespaceUse(
                namespace,
                queue.name,
                name,
                shares.get(namespace, 0.0) * scale,
                self.ledger.used((queue.name, namespace, name), self._now) * scale,
                self.ledger.fraction((queue.name, namespace, name), self._now),
                self._weight(namespace),
            )
            for namespace in {*shares, *self.ledger.accounts.get(queue.name, ())} - {WHOLE_QUEUE}
            if not is_user(namespace)
        ]
