"""`explain`, `queues`, `plan` and `when` for pods with resource claims."""

from functools import partial
from pathlib import Path

import pytest

from tests.support.answers.explaining import ask
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.plan import plan
from vcsched.answers.trials.when import when
from vcsched.cli.explain import queue
from vcsched.client.explain import pod
from vcsched.simulator.devices import DRIVER

JOB = """
apiVersion: batch/v1
kind: Job
metadata: {name: solver}
spec:
  parallelism: %d
  template:
    metadata: {annotations: {scheduling.volcano.sh/group-min-member: "%d"}}
    spec:
      schedulerName: volcano
      resourceClaims: [{name: gpu, resourceClaimTemplateName: %s}]
      containers: [{name: main, image: solver, resources: {requests: {cpu: 1}}}]
"""


def tried(world, question, **args):
    return Branch(partial(question, world.cache, world.scheduler, args)).answer(60.0)


@pytest.mark.limit
def test_explain_shows_the_devices_of_pods_nodes_and_queues(world):
    world.gpu_nodes(1, 2, capacity={"memory": "16Gi"})
    world.queue("q", capability={f"memory.deviceclass/{DRIVER}": "32Gi"})
    world.resource_claim("common", capacity={"memory": "8Gi"})  # the device is not shareable, so it takes all 16Gi
    world.gang("runs", pods=2, queue="q", cpu=1, devices=["common"])
    world.run()
    world.resource_claim("first", selector=f'device.attributes["{DRIVER}"].index == 0')
    world.gang("waits", cpu=1, devices=["first"])
    world.run()

    assert f"claim  common  class {DRIVER}  {DRIVER}/n-0/gpu-0" in pod.lines(ask(world, "pod", "default/runs-0"))
    assert "1 match, 0 are not taken" in ask(world, "pod", "default/waits-0")["nodes"]["remarks"][0]
    assert f"deviceclass/{DRIVER}" in [each["resource"] for each in ask(world, "node", "n-0")["resources"]]
    assert f"memory.deviceclass/{DRIVER} 16Gi used" in "\n".join(queue.lines(ask(world, "queue", "q")))


@pytest.mark.slow
def test_plan_tries_a_job_with_a_template_of_the_cluster_or_of_the_manifest(world):
    world.gpu_nodes(2, 2)
    world.claim_template("two", count=2)
    world.session()
    example = (Path(__file__).parents[3] / "examples/devices.yaml").read_text()

    answers = [tried(world, plan, manifest=text)[0] for text in (JOB % (2, 2, "two"), JOB % (3, 3, "two"), example)]
    (unknown,) = tried(world, plan, manifest=JOB % (1, 1, "unknown"))

    assert [answer["starts"] for answer in answers] == [True, False, True]
    assert answers[0]["nodes"] == [["n-0", 1], ["n-1", 1]]
    assert "to be created from its template" in unknown["why"]["sentence"]


@pytest.mark.slow
def test_when_expects_the_devices_of_a_pod_that_will_end(world):
    world.gpu_nodes(1, 1)
    world.claim_template("one")
    world.gang("runs", cpu=1, devices={"gpu": "one"}, spec={"activeDeadlineSeconds": 1000})
    world.run()
    world.gang("waits", cpu=1, devices={"gpu": "one"})
    world.run()

    assert tried(world, when, key="default/waits")["ground"]["ended"] == 1
