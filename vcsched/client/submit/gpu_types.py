"""Finds the GPU type that a short name such as a100 means."""

import re
from contextlib import suppress
from itertools import combinations

from vcsched.client.access.asking import ask
from vcsched.client.errors import Error
from vcsched.kube.workloads.outline import Obj


def gpu_types(asked: str) -> tuple[set[str], set[str]]:
    """Return two sets: the cluster's GPU types that the short name `asked` may mean, and all of the cluster's types.

    For example, a100 may mean NVIDIA-A100-SXM4-80GB. Both sets are empty if the scheduler does not answer.
    """
    answer: Obj = {"groups": []}
    with suppress(Error):
        answer = ask("/nodes", {})
    types = {each["gpuType"] for each in answer["groups"]}.union(answer.get("poolTypes") or ()) - {""}
    meant = {asked} & types or {each for each in types if _runs(each).issuperset(_words(asked))}
    if len(meant) != 1 and answer.get("poolTypes") is not None:  # the autoscaler may know it, so the job is not refused
        return {asked}, types
    return meant, types


def _words(gpu_type: str) -> list[str]:
    return re.split("[-_ ]", gpu_type.lower())


def _runs(gpu_type: str) -> set[str]:
    """Return a type's words, and adjacent ones written together, as in Slurm's rtx8000 for Quadro-RTX-8000."""
    words = _words(gpu_type)
    return {"".join(words[start:end]) for start, end in combinations(range(len(words) + 1), 2)}
