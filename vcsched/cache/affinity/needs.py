"""Computes each pod's `Needs`: the counts of other pods that its affinity terms and spread constraints read.

Equal `Needs` get the same id, so that pods which have them share filter results and scores. A pod's `Needs` follow from
four inputs:

- the pod's form;
- the selector of its default topology spread;
- the values of the pod's labels that `matchLabelKeys` names;
- which of the pod's terms select the pod itself.

The terms are compiled once for each combination of the first three inputs, so a further pod costs only a few look-ups.
Spec 06 §2.12, §2.16, §3.7.
"""

from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, NamedTuple, Protocol

from vcsched.cache.affinity.partitions import Inclusion
from vcsched.cache.affinity.terms import Counted, Needs, PodCount, SpreadBy
from vcsched.cache.affinity.workloads import WorkloadSelectors
from vcsched.model.rules.pod_affinity import PodAffinityRule, PodTerm
from vcsched.model.rules.selectors import NOBODY, LabelRule, Labels, Selector
from vcsched.model.rules.spread import Constraint, Spread, spread_of

if TYPE_CHECKING:
    from vcsched.model.form import Form
    from vcsched.model.task import Task


class FindQuestion(Protocol):
    def __call__(self, selector: Selector, *, living: bool = False) -> PodCount: ...


class Itself(NamedTuple):
    """Records which of a pod's own affinity terms and spread constraints select the pod itself."""

    affinity: bool  # all required affinity terms, so it may be the first such pod in its domain
    hard: tuple[bool, ...]  # per hard spread constraint: it adds to the count of its domain


class AffinityTerms:
    """The compiled affinity terms and spread constraints of all pods with one form and equal `matchLabelKeys` values.

    These pods can still differ in other labels, so a term may select some of them and not others. `numbers` maps each
    such case (an `Itself`) to the id of the `Needs` that applies in it.
    """

    __slots__ = ("numbers", "rule", "spread")

    def __init__(self, rule: PodAffinityRule, spread: Spread) -> None:
        self.rule = rule
        self.spread = spread
        self.numbers: dict[Itself, int] = {}

    @property
    def are_none(self) -> bool:
        return not (self.rule.terms or self.spread.hard or self.spread.soft)

    def met_by(self, namespace: str, labels: Labels) -> Itself:
        """Return which of the terms and constraints select a pod with this namespace and these labels."""
        return Itself(
            bool(self.rule.affinity) and self.rule.matches_itself(namespace, labels),
            tuple(constraint.counts_itself(labels) for constraint in self.spread.hard),
        )


class PodNeeds:
    """Builds each pod's `Needs`, the pod counters that its affinity terms and spread constraints read.

    Equal `Needs` get the same id. The constructor takes two callbacks:

    - `question`: returns the counter of the pods that match a selector.
    - `rule_of`: returns the affinity terms of a form.
    """

    def __init__(
        self,
        question: FindQuestion,
        rule_of: Callable[[Form], PodAffinityRule],
        workloads: WorkloadSelectors,
        numbers: Iterator[int],
    ) -> None:
        self.spreads_by_default = False
        self._question = question
        self._rule_of = rule_of
        self._workloads = workloads
        self._numbers = numbers
        self._terms: dict[tuple[object, ...], AffinityTerms] = {}
        self._number_of: dict[Needs, int] = {}
        self._needs: dict[int, Needs] = {}

    def of(self, task: Task) -> int | None:
        """Return the id of a pod's `Needs`, or None if the pod has no affinity terms or spread constraints."""
        form = task.form
        spec = form.spec
        default = NOBODY
        keys: tuple[str, ...] = ()
        if spec.topology_spread_constraints:
            keys = form.compiled(_label_keys)
        elif self.spreads_by_default:
            default = self._workloads.rule_of(task.pod)
        if spec.affinity is None and not spec.topology_spread_constraints and default is NOBODY:
            return None
        labels = task.pod.metadata.labels
        terms = self._terms_of(form, labels, default, keys)
        if terms.are_none:
            return None
        itself = terms.met_by(form.namespace, labels)
        number = terms.numbers.get(itself)
        if number is None:
            number = terms.numbers[itself] = self._number(self._build(terms, itself))
        return number

    def at(self, number: int) -> Needs | None:
        """Return the `Needs` with this id, or None."""
        return self._needs.get(number)

    def invalidate_terms(self) -> None:
        """Drop the cached, compiled affinity terms of all forms.

        Call this when a namespace selector matches other namespaces than before, or when `keep` has dropped ids. Also
        call it from time to time, since the cache keeps the forms of deleted pods alive.
        """
        self._terms.clear()

    def keep(self, wanted: set[Needs]) -> bool:
        """Forget all `Needs` that are not in `wanted`, and return whether any were forgotten."""
        if len(wanted) >= len(self._needs):
            return False
        self._needs = {number: needs for number, needs in self._needs.items() if needs in wanted}
        self._number_of = {needs: number for number, needs in self._needs.items()}
        self.invalidate_terms()
        return True

    def _terms_of(self, form: Form, labels: Labels, default: LabelRule, keys: tuple[str, ...]) -> AffinityTerms:
        name = (form, default, *[labels.get(key) for key in keys])
        terms = self._terms.get(name)
        if terms is None:
            spread = spread_of(form.spec, form.namespace, labels, default)
            terms = self._terms[name] = AffinityTerms(self._rule_of(form), spread)
        return terms

    def _number(self, needs: Needs) -> int:
        number = self._number_of.get(needs)
        if number is None:
            number = self._number_of[needs] = next(self._numbers)
            self._needs[number] = needs
        return number

    def _build(self, terms: AffinityTerms, itself: Itself) -> Needs:
        rule, spread = terms.rule, terms.spread
        all_soft = spread.needs_all_keys
        return Needs(
            together=self._question(rule.together) if rule.affinity else None,
            together_keys=tuple(term.topology_key for term in rule.affinity),
            may_start=itself.affinity,
            apart=self._counted(rule.anti_affinity),
            preferred=self._counted(rule.preferred),
            hard=self._spread_by(spread.hard, itself.hard, all_keys=True),
            soft=self._spread_by(spread.soft, (False,) * len(spread.soft), all_keys=all_soft),
            needs_all_keys=all_soft,
        )

    def _counted(self, terms: tuple[PodTerm, ...]) -> tuple[Counted, ...]:
        return tuple(Counted(self._question(t.selector), t.topology_key, t.weight) for t in terms)

    def _spread_by(
        self, constraints: tuple[Constraint, ...], itself: tuple[bool, ...], *, all_keys: bool
    ) -> tuple[SpreadBy, ...]:
        keys = tuple(c.topology_key for c in constraints) if all_keys else ()
        return tuple(
            SpreadBy(
                constraint,
                self._question(constraint.selector, living=True),
                Inclusion(keys, constraint.honors_affinity, constraint.honors_taints),
                counts_itself,
            )
            for constraint, counts_itself in zip(constraints, itself, strict=True)
        )


def _label_keys(form: Form) -> tuple[str, ...]:
    """Return the label keys in the `matchLabelKeys` of the form's spread constraints, sorted."""
    constraints = form.spec.topology_spread_constraints
    return tuple(sorted({key for constraint in constraints for key in constraint.match_label_keys}))
