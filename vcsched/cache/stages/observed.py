"""Predicts what webhooks and admission plugins will add to a gang's later pods, from one of its existing pods.

When in doubt, the prediction leaves the placeholder less constrained than the real pod may be. A placeholder that is
constrained too much might fit nowhere, and would keep its gang waiting for ever.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.objects import Container, Pod, Toleration
from vcsched.model.amounts.requests import pod_request

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects.workload import TemplateTraits
    from vcsched.model.task import Task


class ObservedAdmission:
    """The changes that admission webhooks and plugins made to `sibling`, an existing pod of a gang.

    The changes are found by comparing the pod with `traits`, which describe the pod's template.
    """

    def __init__(self, cache: SchedulerCache, sibling: Task, traits: TemplateTraits) -> None:
        self._traits = traits
        self._spec = spec = sibling.pod.spec
        namespace = cache.cluster_state.namespaces.get(sibling.namespace)
        annotations = namespace.metadata.annotations if namespace is not None else {}
        # The pod shows whether the namespace's selector is enforced. Its other selectors may be for its role alone.
        pairs = ",".join([annotations.get(key, "") for key in keys.NAMESPACE_SELECTORS]).replace(" ", "").split(",")
        self._selector = {key: value for key, value in spec.node_selector.items() if f"{key}={value}" in pairs}
        own = {*traits.tolerated, *sibling.request.by_name}
        if (runtime := cache.derived.admission.runtime_classes.get(traits.runtime_class)) is not None:
            own.update([each.key for each in runtime.scheduling.tolerations])
        for_all = annotations.get(keys.NAMESPACE_TOLERATIONS, "")
        self._tolerations = [each for each in spec.tolerations if each.key not in own or f'"{each.key}"' in for_all]
        names = {each.name for each in spec.init_containers + spec.containers}
        self._is_of_template = bool(traits.containers) and names.issuperset(traits.containers)

    def apply(self, pod: Pod, traits: TemplateTraits) -> Pod:
        """Return the placeholder `pod` with the same additions that admission made to the sibling pod.

        `traits` describe the placeholder's template.
        """
        spec, seen = pod.spec, self._spec
        # As the admission plugin ExtendedResourceToleration does.
        extended = [
            Toleration(key=key, operator="Exists", effect="NoSchedule") for key in pod_request(pod) if "/" in key
        ]
        is_same_runtime = traits.runtime_class == self._traits.runtime_class
        admitted = replace(
            spec,
            scheduler_name=spec.scheduler_name or seen.scheduler_name,
            priority=seen.priority,
            preemption_policy=seen.preemption_policy,
            node_selector=self._selector | spec.node_selector,
            tolerations=tuple(dict.fromkeys((*spec.tolerations, *self._tolerations, *extended))),
            init_containers=self._injected(seen.init_containers, traits) + spec.init_containers,
            containers=spec.containers + self._injected(seen.containers, traits),
            overhead=seen.overhead if is_same_runtime and not spec.overhead else spec.overhead,
        )
        return replace(pod, spec=admitted)

    def _injected(self, containers: tuple[Container, ...], traits: TemplateTraits) -> tuple[Container, ...]:
        """Return the sidecars among the sibling pod's `containers`: those that admission added and its template lacks.

        `traits` describe the placeholder's template. Return nothing if that template has other injection settings than
        the sibling's.
        """
        if not self._is_of_template or traits.injection != self._traits.injection:
            return ()
        stated = self._traits.containers + traits.containers
        return tuple([each for each in containers if each.name not in stated])
