"""Finds the teams of a cluster. A team is a namespace with the label `keys.TEAM`, or with a grant of the chart."""

from typing import NamedTuple

from vcsched.client.access.cluster import Cluster
from vcsched.kube import keys
from vcsched.kube.objects import KINDS, Namespace
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads.outline import Obj, items, mapping

NAMESPACE = KINDS[Namespace]
ROLE_BINDING = Resource("rbac.authorization.k8s.io", "v1", "rolebindings", True, "RoleBinding")
MEMBER_LABELS = {keys.APPLICATION: "vcsched", keys.COMPONENT: "user"}
"""The labels of the RoleBindings that make members, both those of the chart and those of `team add`."""
OWN_NAME = "vcsched-team"
"""The name of the objects that `team add` creates in a team's namespace."""


class Team(NamedTuple):
    """A team's Namespace, and the RoleBindings of its members."""

    namespace: Obj
    bindings: list[Obj]

    @property
    def queue(self) -> str:
        """The team's queue, or "" if it has none."""
        return queue_of_namespace(self.namespace)

    @property
    def has_grant(self) -> bool:
        """Whether the chart's `user_access.grants` names the namespace."""
        return any(each["metadata"]["name"] != OWN_NAME for each in self.bindings)


def queue_of_namespace(namespace: Obj | None) -> str:
    return str(mapping(namespace, "metadata.annotations").get(keys.QUEUE_NAME, ""))


def teams_of(cluster: Cluster) -> dict[str, Team]:
    """Return all teams by name."""
    query = {"labelSelector": ",".join(f"{name}={value}" for name, value in MEMBER_LABELS.items())}
    bindings: dict[str, list[Obj]] = {}
    for each in items(cluster.request("GET", ROLE_BINDING.path(), query=query), "items"):
        if each["roleRef"]["kind"] == "ClusterRole":
            bindings.setdefault(each["metadata"]["namespace"], []).append(each)
    found = {}
    for namespace in items(cluster.request("GET", NAMESPACE.path()), "items"):
        team = Team(namespace, bindings.get(name := namespace["metadata"]["name"], []))
        if team.has_grant or keys.TEAM in mapping(namespace, "metadata.labels"):
            found[name] = team
    return found
