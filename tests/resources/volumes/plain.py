"""Volume binding for one pod and one node in plain slow Python, written from spec 06 §2.15 alone.

Objects are the dicts of the API. What `reasons` says, the columns of the scheduler must say of the same node.
"""

from typing import Any

from vcsched.kube import keys
from vcsched.simulator.fragments import number

Obj = dict[str, Any]

AFFINITY = "node(s) didn't match PersistentVolume's node affinity"
UNMATCHED = "node(s) didn't find available persistent volumes to bind"
STORAGE = "node(s) did not have enough free storage"


class Storage:
    """All objects there are."""

    def __init__(self, volumes: list[Obj], classes: list[Obj], drivers: list[Obj], capacities: list[Obj]) -> None:
        self.volumes = volumes
        self.classes = {made["metadata"]["name"]: made for made in classes}
        self.counting = {made["metadata"]["name"] for made in drivers if made["spec"].get("storageCapacity")}
        self.capacities = capacities

    def reasons(self, claims: list[Obj], node: Obj) -> set[str]:
        """Why the node does not take a pod with these claims; empty if it does."""
        found = set()
        waiting, made = [], []
        for claim in sorted(claims, key=lambda claim: not claim["spec"].get("volumeName")):  # those with a volume first
            annotations = claim["metadata"].get("annotations", {})
            if claim["spec"].get("volumeName"):
                volume = next(v for v in self.volumes if v["metadata"]["name"] == claim["spec"]["volumeName"])
                if not _reaches(node, volume):
                    found.add(AFFINITY)
            elif keys.SELECTED_NODE in annotations:
                if annotations[keys.SELECTED_NODE] != node["metadata"]["name"]:
                    return found | {UNMATCHED}
                made.append(claim)
            else:
                waiting.append(claim)
        _, unmatched = self.match(waiting, node)
        return found | {reason for claim in made + unmatched if (reason := self._makes(claim, node))}

    def match(self, claims: list[Obj], node: Obj) -> tuple[dict[str, Obj], list[Obj]]:
        """Free volumes for claims, smallest claim first, and the claims that get none."""
        taken: dict[str, Obj] = {}
        unmatched = []
        for claim in sorted(claims, key=_asked):
            best = self._smallest(claim, node, [volume["metadata"]["name"] for volume in taken.values()])
            if best is None:
                unmatched.append(claim)
            else:
                taken[claim["metadata"]["name"]] = best
        return taken, unmatched

    def _smallest(self, claim: Obj, node: Obj, taken: list[str]) -> Obj | None:
        spec, best = claim["spec"], None
        for volume in self.volumes:
            its = volume["spec"]
            owner = its.get("claimRef")
            mine = owner is not None and owner["name"] == claim["metadata"]["name"]
            if volume["metadata"]["name"] in taken or (owner and not mine):
                continue
            if its["storageClassName"] != spec["storageClassName"] or number(its["capacity"]["storage"]) < _asked(
                claim
            ):
                continue
            if its.get("volumeMode", "Filesystem") != spec.get("volumeMode", "Filesystem"):
                continue
            if mine:
                return volume if _reaches(node, volume) else None
            wanted = spec.get("selector", {}).get("matchLabels", {})
            if wanted.items() - volume["metadata"].get("labels", {}).items() or not _reaches(node, volume):
                continue
            if not set(spec["accessModes"]) <= set(its["accessModes"]):
                continue
            if best is None or number(its["capacity"]["storage"]) < number(best["spec"]["capacity"]["storage"]):
                best = volume
        return best

    def _makes(self, claim: Obj, node: Obj) -> str:
        """Why no volume can be made for a claim near a node, or ""."""
        made_by = self.classes[claim["spec"]["storageClassName"]]
        labels = node["metadata"]["labels"]
        if made_by["provisioner"] == keys.NO_PROVISIONER:
            return UNMATCHED
        terms = [term["matchLabelExpressions"] for term in made_by.get("allowedTopologies", [])]
        if terms and not any(all(labels.get(part["key"]) in part["values"] for part in term) for term in terms):
            return UNMATCHED
        if made_by["provisioner"] not in self.counting:
            return ""
        enough = any(
            left["storageClassName"] == made_by["metadata"]["name"]
            and left["nodeTopology"]["matchLabels"].items() <= labels.items()
            and number(left.get("maximumVolumeSize", left["capacity"])) >= _asked(claim)
            for left in self.capacities
        )
        return "" if enough else STORAGE


def _asked(claim: Obj) -> Any:
    return number(claim["spec"]["resources"]["requests"]["storage"])


def _reaches(node: Obj, volume: Obj) -> bool:
    terms = volume["spec"].get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms")
    if terms is None:
        return True
    labels = node["metadata"]["labels"]
    return any(all(labels.get(part["key"]) in part["values"] for part in term["matchExpressions"]) for term in terms)
