"""On random clusters with devices, vcsched and kube-scheduler accept the same nodes for each pod.

A failure names seeds, pods and nodes; `situations` says what is drawn.
"""

import time
from collections import Counter

import pytest

from tests.system.e2e.devices.situations import situation
from tests.system.e2e.volumes.kube_scheduler import LAG_S, upstream
from tests.system.e2e.volumes.ours import Ours
from tests.system.e2e.volumes.stage import staged

__all__ = ["upstream"]

pytestmark = [pytest.mark.controlplane, pytest.mark.fuzz]

KINDS = {"Node": "v1"} | dict.fromkeys(("DeviceClass", "ResourceSlice", "ResourceClaim"), "resource.k8s.io/v1")


def differences(api, upstream, seed, answers):
    """What the two see differently in a situation; `answers` counts the nodes that were accepted and refused."""
    drawn = situation(seed, f"devices-{seed}")
    with staged(api, drawn, KINDS) as objects:
        for pod in drawn.pods:
            ours = Ours(objects, pod)
            refusals, choice = ours.refusals(), ours.choice()
            name = f"seed {seed}, pod {pod['metadata']['name']}"
            for node, mine in refusals.items():
                theirs = upstream.refusal(pod, node)
                if bool(mine) != bool(theirs):  # it may not have seen all of the situation yet
                    time.sleep(LAG_S)
                    theirs = upstream.refusal(pod, node)
                answers["refused" if theirs else "accepted"] += 1
                if bool(mine) != bool(theirs):
                    yield f"{name} on {node}: ours {mine or 'accepts'}; kube-scheduler {theirs or 'accepts'}"
            if refusals.get(choice, "" if all(refusals.values()) else "no node"):
                yield f"{name}: ours chose {choice or 'no node'} of {refusals}"


@pytest.mark.parametrize("first", [0, 100, 200])
def test_both_accept_the_same_nodes(api, upstream, first):
    answers = Counter()
    found = [line for seed in range(first, first + 100) for line in differences(api, upstream, seed, answers)]
    print(dict(answers), *found, sep="\n")
    assert not found
    assert min(answers["accepted"], answers["refused"]) > answers.total() / 4
