"""Finds the GPU type that a short name such as a100 means."""

import re
from contextlib import suppress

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
    meant = {asked} & types or {each for each in types if _words(asked) <= _words(each)}
    if len(meant) != 1 and answer.get("poolTypes") is not None:  # the autoscaler may know it, so the job is not refused
        return {asked}, types
    return meant, types


def _words(gpu_type: str) -> set[str]:
    return set(re.split("[-_ ]", gpu_type.lower()))
