"""Predicts what the API server's admission adds to a new pod.

`AdmissionRules` applies LimitRanges and RuntimeClasses. `traits_of` helps to find other additions, such as sidecars.
"""

import re

import msgspec

from vcsched.kube.keys import ROUTED_FROM
from vcsched.kube.objects.admission import LimitRange, RuntimeClass
from vcsched.kube.objects.workload import TemplateTraits
from vcsched.kube.workloads.defaults import default_pod
from vcsched.kube.workloads.outline import Obj, items, mapping, text

_OF_INJECTORS = re.compile("inject|sidecar|gcsfuse|dapr|linkerd|istio")
"""Matches the labels and annotations by which a pod opts in to a sidecar, opts out of it, or sizes it."""


class AdmissionRules:
    """The cluster's LimitRanges and RuntimeClasses, which can be applied to a new pod as admission would.

    `routed` has the namespaces in which admission sends all pods to this scheduler.
    """

    def __init__(self) -> None:
        self.routed: set[str] = set()
        self.limit_ranges: dict[str, dict[str, LimitRange]] = {}
        self.runtime_classes: dict[str, RuntimeClass] = {}

    def add(self, obj: LimitRange | RuntimeClass) -> None:
        if isinstance(obj, LimitRange):
            self.limit_ranges.setdefault(obj.metadata.namespace, {})[obj.metadata.name] = obj
        else:
            self.runtime_classes[obj.metadata.name] = obj

    def remove(self, namespace: str, name: str) -> None:
        """Forget the LimitRange `namespace/name`. If `namespace` is empty, forget the RuntimeClass `name`."""
        if not namespace:
            self.runtime_classes.pop(name, None)
        elif self.limit_ranges.get(namespace, {}).pop(name, None) and not self.limit_ranges[namespace]:
            del self.limit_ranges[namespace]

    def apply(self, pod: Obj, namespace: str) -> None:
        """Change a new pod in place as admission would: apply the API defaults, the LimitRanges and the pod's
        RuntimeClass.
        """
        ranges, spec = self.limit_ranges.get(namespace, {}).values(), pod["spec"]
        default_pod(pod, [{"spec": msgspec.to_builtins(each.spec)} for each in ranges])
        if (runtime := self.runtime_classes.get(text(spec, "runtimeClassName"))) is not None:
            spec["overhead"] = runtime.overhead.pod_fixed
            spec["nodeSelector"] = mapping(spec, "nodeSelector") | runtime.scheduling.node_selector
            spec["tolerations"] += msgspec.to_builtins(runtime.scheduling.tolerations)


def routing(pod: Obj, schedulers: tuple[str, ...]) -> Obj:
    """Return the merge patch that sends a new pod to the first of `schedulers`, or {} if it names one of them."""
    named = text(pod, "spec.schedulerName") or "default-scheduler"
    if named in schedulers:
        return {}
    return {"metadata": {"annotations": {ROUTED_FROM: named}}, "spec": {"schedulerName": schedulers[0]}}


def traits_of(template: Obj) -> TemplateTraits:
    """Return the properties of a pod template that are later compared with a real pod, to find what admission has
    added.
    """
    marks = mapping(template, "metadata.labels") | mapping(template, "metadata.annotations")
    containers = items(template, "spec.initContainers") + items(template, "spec.containers")
    return TemplateTraits(
        containers=tuple(text(each, "name") for each in containers),
        tolerated=tuple(text(each, "key") for each in items(template, "spec.tolerations")),
        runtime_class=text(template, "spec.runtimeClassName"),
        injection=tuple(sorted(f"{key}={value}" for key, value in marks.items() if _OF_INJECTORS.search(key))),
    )
