"""predicates: decides whether a pod may run on a node, by the rules of Kubernetes (spec 06 §2).

Filters run in the order in which they are registered here. A node collects the reasons of the filters that refuse it,
up to the first reason that no eviction could resolve. Errors that do not depend on the node, such as those of a pod's
claims or of its request for shared devices, are reported once, before any node is checked.
"""

from typing import TYPE_CHECKING, override

from vcsched.conf.node_health import maintenance_lead_s, set_aside_arguments
from vcsched.framework.plugin import Fit, Form, Plugin
from vcsched.model.waiting import codes
from vcsched.model.waiting.notes import Why
from vcsched.plugins.predicates import (
    declared_features,
    node_affinity,
    pod_number,
    ports,
    shared_devices,
    spread,
    taints,
    unschedulable,
    volume_restrictions,
    volume_zone,
)
from vcsched.plugins.predicates.dynamic_resources import DynamicResources
from vcsched.plugins.predicates.nominated import NominatedFilter
from vcsched.plugins.predicates.one_per_node import OnePerNode
from vcsched.plugins.predicates.pod_affinity import PodAffinityFilter
from vcsched.plugins.predicates.spread import SpreadFilter
from vcsched.plugins.predicates.volume_binding import VolumeBindingFilter
from vcsched.plugins.predicates.volume_limits import VolumeLimitsFilter
from vcsched.plugins.predicates.volume_score import VolumeScore
from vcsched.resources.devices.devices import Devices
from vcsched.resources.shared_gpus.ledger import SharedDevices

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.task import Task

_DEFERRED = "the claims of its namespace are costly to evaluate, and it has not had its turn yet"


class Predicates(Plugin):
    """Filters nodes as kube-scheduler does.

    `predicate.<Filter>Enable: false` leaves a filter out. `predicate.CacheEnable` has no effect: answers are always
    cached by shape, with their reasons (spec 06 §2.4, §11 no. 7).
    """

    name = "predicates"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._node_affinity = args.bool(
            "predicate.NodeAffinityEnable", True, about="Check node selectors and node affinity."
        )
        self._taints = args.bool("predicate.TaintTolerationEnable", True, about="Check taints.")
        self._ports = args.bool("predicate.NodePortsEnable", True, about="Check host ports.")
        pod_affinity = args.bool("predicate.PodAffinityEnable", True, about="Check pod affinity and anti-affinity.")
        spreading = args.bool("predicate.PodTopologySpreadEnable", True, about="Check topology spread constraints.")
        limits = args.bool("predicate.NodeVolumeLimitsEnable", True, about="Check a node's limit of volumes.")
        self._volume_limits = VolumeLimitsFilter() if limits else None
        self._volume_restrictions = args.bool(
            "predicate.VolumeRestrictionsEnable", True, about="Check ReadWriteOncePod claims and exclusive disks."
        )
        self._volume_zone = args.bool("predicate.VolumeZoneEnable", True, about="Check the zones of bound volumes.")
        volume_binding = args.bool("predicate.VolumeBindingEnable", True, about="Check whether volumes can be bound.")
        set_aside_arguments(args)  # this and the next declare arguments for `policies.node_health`
        maintenance_lead_s(args)
        for instead, keys in SILENT.items():
            for key in keys:
                args.silent(key, instead)
        self._pod_affinity = PodAffinityFilter() if pod_affinity else None
        self._spread = SpreadFilter() if spreading else None
        patience_s = args.typed(
            "volumebinding.bindTimeoutSeconds", int, 600, about="How long a placed pod waits for its volumes."
        )
        if patience_s < 0:
            patience_s = args.unusable("volumebinding.bindTimeoutSeconds", patience_s, "0 or more", 600)
        self._volume_binding = VolumeBindingFilter(patience_s) if volume_binding else None
        self._volume_score = VolumeScore(args)
        self._dynamic_resources = DynamicResources()
        self._shared_npus = shared_devices.SharedNpus()
        self._nominated = NominatedFilter()
        self._problems: dict[Form, Fit | None] = {}

    @override
    def open(self, ssn: Session) -> None:
        self._problems = {}  # rebuilt in each session, which is cheaper than lookups in a weak dictionary
        self._nodes = ssn.nodes
        self._shared, self._claims = ssn.part(SharedDevices), ssn.part(Devices)
        self._ask, self._refusals = ssn.search.ask, ssn.refusals
        ssn.pre_predicate.add(self, self.problem)
        add = ssn.predicate.add
        add(self, vector=pod_number.refuse, reads="room")
        add(self, vector=unschedulable.refuse, reads="node", applies=unschedulable.applies)
        self._shared_npus.register(self, ssn)
        if ssn.options.checks_declared_features:
            add(self, vector=declared_features.refuse, reads="node", applies=declared_features.applies)
        if self._node_affinity:
            add(self, vector=node_affinity.refuse, reads="node", applies=node_affinity.applies)
        if self._taints:
            add(self, vector=taints.refuse, reads="node")
        if self._ports:
            add(self, vector=ports.refuse, reads="room", applies=ports.applies)
        if self._pod_affinity is not None:
            self._pod_affinity.register(self, ssn)
            # the columns follow every operation of a dry run, so these hooks have nothing to do
            ssn.simulate_add_task.add(self, _nothing)
            ssn.simulate_remove_task.add(self, _nothing)
            ssn.simulate_predicate.add(self, self._pod_affinity.simulated)
        if self._volume_restrictions:
            restricted = volume_restrictions
            add(self, vector=restricted.refuse_disks, reads="room", applies=restricted.has_disks)
            add(
                self,
                vector=restricted.refuse_second,
                reads="pods",
                applies=restricted.has_exclusive,
                version=restricted.users,
            )
        if self._volume_limits is not None:
            self._volume_limits.register(self, ssn)
        if ssn.cluster.foreign_nominations and not ssn.compat.ignores_foreign_nominations:
            self._nominated.register(self, ssn)
        if self._volume_zone:
            add(self, vector=volume_zone.refuse, reads="node", applies=volume_zone.applies)
        if self._spread is not None:
            self._spread.register(self, ssn)
        if self._volume_binding is not None:
            self._volume_binding.register(self, ssn)
            self._volume_score.register(self, ssn)
        self._dynamic_resources.register(self, ssn)
        if any(each.plugin == self.name for each in ssn.predicate.filters):
            one_per_node = OnePerNode(ssn, by_ports=self._ports, by_affinity=self._pod_affinity is not None)
            ssn.one_per_node.add(self, one_per_node.holds)

    @override
    def explain(self, task: Task) -> str:
        """Return further facts on why a pod waits, or "".

        The text names the labels of the pod's node selector that no node has, and says how many devices match the pod's
        ResourceClaims.
        """
        labels = node_affinity.missing_labels(task, self._nodes.values()) if self._node_affinity else ""
        return "; ".join(filter(None, (labels, self._dynamic_resources.explain(task))))

    def problem(self, task: Task) -> Fit | None:
        """Return why the pod fits no node, if that follows from its form and its claims alone; otherwise None."""
        if task.volume_claims and self._volume_binding is not None:
            need = self._ask(task).shape.need
            if need is not None and need.problem:
                return self._failed("VolumeBinding", need.problem)._replace(stands=True)
        if task.devices is not None:
            devices = self._ask(task).shape.devices
            if devices is not None and devices.problem:
                # A missing device class asks for nodes, as in kube-scheduler.
                code = codes.UNFIT if devices.lacks_class else codes.UNMET
                return self._failed("DynamicResources", devices.problem, code)._replace(
                    stands=not task.devices.is_shared
                )
            if devices is not None and self._claims.defers(task, devices):
                return self._failed("DynamicResources", _DEFERRED)
        form: Form = task.form
        try:
            return self._problems[form]
        except KeyError:
            found = self._problems[form] = self._problem_of(form)
            return found

    def _problem_of(self, form: Form) -> Fit | None:
        if message := self._shared.problem(form):
            return Fit.error(message)
        if self._node_affinity and (message := node_affinity.problem(form)):
            return self._failed("NodeAffinity", message)
        if self._pod_affinity is not None and (message := self._pod_affinity.problem(form)):
            return self._failed("InterPodAffinity", message)
        if self._spread is not None and (message := spread.problem(form)):
            return self._failed("PodTopologySpread", message)
        return None

    def _failed(self, name: str, message: str, code: str = codes.UNMET) -> Fit:
        return self._refusals.unmet(Why(code, message, text=f"plugin {name} pre-predicates failed {message}"))


SILENT = {
    "answers are always kept": ("predicate.CacheEnable",),
    "the feature gate DynamicResourceAllocation decides": ("predicate.DynamicResourceAllocationEnable",),
    "the search for devices is limited by its steps": ("dynamicresources.filterTimeoutSeconds",),
}
"""The arguments that have no effect, keyed by a sentence that says what happens instead."""


def _nothing(*_: object) -> None:
    """A simulation hook that does nothing."""
