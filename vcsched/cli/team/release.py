"""Finds the installation of vcsched whose admission policies apply to new teams."""

from typing import NamedTuple

import click

from vcsched.client.access.cluster import Cluster
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads.outline import items

_BINDING = Resource(
    "admissionregistration.k8s.io", "v1", "validatingadmissionpolicybindings", False, "ValidatingAdmissionPolicyBinding"
)
_WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
_ENDING = "-route-all.teams"


class Release(NamedTuple):
    """The name of the ClusterRole for members, and the namespaces in which no pod is routed."""

    member_role: str
    exempt: list[str]


def release_of(cluster: Cluster) -> Release:
    """Return the release that routes the pods of teams. Raises `ClickException` unless there is exactly one."""
    listed = cluster.request("GET", _BINDING.path())
    found = {name: each for each in items(listed, "items") if (name := each["metadata"]["name"]).endswith(_ENDING)}
    names = [name.removesuffix(_ENDING) for name in found]
    if not names and cluster.find(_WEBHOOKS) is None:  # only the simulator lacks this kind, and it admits everything
        return Release("vcsched-user", [])
    if not names:
        raise click.ClickException(
            "the cluster lacks vcsched's admission policies for teams; "
            "install or upgrade vcsched, and leave the chart value custom.pod_routing_enable on"
        )
    if len(names) > 1:
        raise click.ClickException(
            f"the releases {' and '.join(names)} would all take the team's pods; "
            "set the chart value custom.pod_routing_enable to false in all but one"
        )
    selectors = items(found[names[0] + _ENDING], "spec.matchResources.namespaceSelector.matchExpressions")
    return Release(f"{names[0]}-user", [name for each in selectors for name in each.get("values", ())])
