"""Node declared features: what a pod needs a kubelet to list in its node's `status.declaredFeatures`.

These are the features that kube-scheduler 1.36 infers from the spec of a new pod (spec 06 §11 no. 28).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.kube.objects import PodSpec

RESTART_ALL = "RestartAllContainersOnContainerExits"
HOST_NETWORK_IN_USER_NAMESPACE = "UserNamespacesHostNetworkSupport"


def required_features(spec: PodSpec) -> tuple[str, ...]:
    """Return the features that a node must declare to run the pod."""
    found = (HOST_NETWORK_IN_USER_NAMESPACE,) if spec.host_network and spec.host_users is False else ()
    for container in spec.containers + spec.init_containers:
        for rule in container.restart_policy_rules:
            if rule.action == "RestartAllContainers":
                return (*found, RESTART_ALL)
    return found
