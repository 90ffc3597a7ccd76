"""What holds of every cluster with storage, whatever the scheduler did."""

from typing import Any

from tests.support.e2e.cluster import Cluster

Obj = dict[str, Any]


def cut_off(cluster: Cluster) -> list[str]:
    """Bound pods with a claim that has no volume, or one that their node does not reach."""
    api, home = cluster.api, cluster.default_namespace
    claims = {claim["metadata"]["name"]: claim for claim in api.list("PersistentVolumeClaim", home)}
    volumes = {volume["metadata"]["name"]: volume for volume in api.list("PersistentVolume")}
    labels = {node["metadata"]["name"]: node["metadata"].get("labels", {}) for node in api.list("Node")}
    found = []
    for pod in cluster.pods():
        node = pod["spec"].get("nodeName")
        for volume in pod["spec"].get("volumes", ()) if node else ():
            name = volume["persistentVolumeClaim"]["claimName"]
            given = volumes.get(claims[name]["spec"].get("volumeName", ""))
            if given is None or claims[name]["status"]["phase"] != "Bound":
                found.append(f"{pod['metadata']['name']} is on {node}, but {name} has no volume")
            elif not _reached(given, labels[node]):
                found.append(f"{pod['metadata']['name']} is on {node}, which does not reach the volume of {name}")
    return found


def _reached(volume: Obj, labels: dict[str, str]) -> bool:
    """These volumes have one term of expressions with `In` at most."""
    terms = volume["spec"].get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms", [{}])
    return all(labels.get(each["key"]) in each["values"] for each in terms[0].get("matchExpressions", ()))
