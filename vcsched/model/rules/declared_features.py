"""Finds the features that a node must list in `status.declaredFeatures` to run a pod.

These are the features that kube-scheduler 1.38 infers from the spec of a new pod, without the alpha features that came
after 1.37.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.kube.objects import PodSpec

RESTART_ALL = "RestartAllContainersOnContainerExits"
HOST_NETWORK_IN_USER_NAMESPACE = "UserNamespacesHostNetworkSupport"
POST_QUANTUM_CERTIFICATE = "PodCertificateMLDSA"
BIND_MOUNT_OPTIONS = "VolumeBindMountOptions"
OPTIONAL_NODE_OPERATIONS = "DRAOptionalNodeOperations"
"""The feature that a node must declare for a device with `skipNodeOperations`. No pod spec requires it."""


def required_features(spec: PodSpec) -> tuple[str, ...]:
    """Return the features that a node must declare to run the pod."""
    found: tuple[str, ...] = (HOST_NETWORK_IN_USER_NAMESPACE,) if spec.host_network and spec.host_users is False else ()
    if spec.volumes and _has_post_quantum_certificate(spec):
        found += (POST_QUANTUM_CERTIFICATE,)
    for container in spec.containers + spec.init_containers:
        if container.volume_mounts and BIND_MOUNT_OPTIONS not in found:
            found += (BIND_MOUNT_OPTIONS,)
        for rule in container.restart_policy_rules:
            if rule.action == "RestartAllContainers" and RESTART_ALL not in found:
                found += (RESTART_ALL,)
    return found


def _has_post_quantum_certificate(spec: PodSpec) -> bool:
    for volume in spec.volumes:
        for source in () if volume.projected is None else volume.projected.sources:
            if source.pod_certificate is not None and source.pod_certificate.key_type.startswith("MLDSA"):
                return True
    return False
