"""On random clusters with storage vcsched and kube-scheduler place the same pods, and on nodes that both accept.

A failure names seeds, pods and nodes; `situations` says what is drawn.
"""

import time

import pytest

from tests.support.e2e.api import Api
from tests.system.e2e.volumes.kube_scheduler import LAG_S, upstream
from tests.system.e2e.volumes.ours import Ours
from tests.system.e2e.volumes.situations import situation
from tests.system.e2e.volumes.stage import staged
from tests.system.e2e.volumes.upstream import Upstream

__all__ = ["upstream"]

pytestmark = pytest.mark.controlplane

FEW, MANY = 100, 300


def differences(api: Api, upstream: Upstream, seed: int) -> list[str]:
    """What the two see otherwise in a situation."""
    drawn = situation(seed, f"seed-{seed}")
    found = []
    with staged(api, drawn) as objects:
        for pod in drawn.pods:
            ours = Ours(objects, pod)
            refusals, choice = ours.refusals(), ours.choice()
            name = f"seed {seed}, pod {pod['metadata']['name']}"
            for node, mine in refusals.items():
                theirs = upstream.refusal(pod, node)
                if bool(mine) != bool(theirs):  # it may not have seen all of the situation yet
                    time.sleep(LAG_S)
                    theirs = upstream.refusal(pod, node)
                if bool(mine) != bool(theirs):
                    found.append(f"{name} on {node}: ours {mine or 'accepts'}; kube-scheduler {theirs or 'accepts'}")
            placeable = not upstream.refusal(pod)
            if bool(choice) != placeable or (choice and refusals[choice]):
                found.append(f"{name}: ours chose {choice or 'no node'}; placeable for kube-scheduler: {placeable}")
    return found


def test_the_same_pods_are_placed_on_nodes_that_both_accept(api: Api, upstream: Upstream) -> None:
    assert not [line for seed in range(FEW) for line in differences(api, upstream, seed)]


@pytest.mark.fuzz
def test_the_same_pods_are_placed_on_nodes_that_both_accept_in_all_situations(api: Api, upstream: Upstream) -> None:
    assert not [line for seed in range(FEW, MANY) for line in differences(api, upstream, seed)]
