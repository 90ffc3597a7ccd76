"""A namespaceSelector of Kueue that names namespaces becomes `allowedNamespaces`."""

import pytest

from tests.cli.migrate.flavored_cluster import cluster
from tests.cli.migrate.migrating import migrated

QUEUE = """---
{apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: a}, spec: {cohortName: lab,
 namespaceSelector: %s,
 resourceGroups: [{flavors: [{name: any, resources: [{name: nvidia.com/gpu, nominalQuota: 8}]}]}]}}
"""
WORKLOAD = """---
{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: w, namespace: %s},
 status: {admission: {clusterQueue: a}, conditions: [{type: Finished, status: "%s"}]}}
"""
NAME = "kubernetes.io/metadata.name"
VISION = f"matchLabels: {{{NAME}: vision}}"


def expression(operator, values):
    return f"matchExpressions: [{{key: {NAME}, operator: {operator}, values: [{values}]}}]"


@pytest.mark.parametrize("selector", [VISION, expression("In", "vision, nlp")])
def test_only_the_named_namespaces_run_jobs_in_the_new_queue(selector):
    world = cluster(QUEUE % f"{{{selector}}}")

    for namespace in "vision", "speech":
        world.gang(namespace, namespace=namespace, queue="a", cpu=1)
    world.session()

    assert [world.cache.cluster_state.jobs[key].has_started() for key in ("vision/vision", "speech/speech")] == [
        True, False,
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("selector", "allowed", "said"),
    [
        ("", None, ""),
        (f"{VISION}, {expression('In', 'vision, nlp')}", ["vision"], ""),
        (f"matchLabels: {{team: x}}, {expression('In', 'vision, nlp')}", ["nlp", "vision"], "all of nlp, vision may"),
        (f"{VISION}, {expression('In', 'nlp')}", None, "every namespace may"),
        (expression("NotIn", "vision"), None, "every namespace may"),
        ("matchLabels: {team: x}", None, "every namespace may"),
    ],
)
def test_what_a_list_cannot_say_is_reported(selector, allowed, said):
    answer = migrated("-f", "-", given=QUEUE % f"{{{selector}}}")

    assert answer["specs"]["a"].get("allowedNamespaces") == allowed
    assert said in answer["said"] if said else "namespace" not in answer["said"]


@pytest.mark.parametrize(
    ("namespace", "finished", "allowed"),
    [("vision", False, ["vision"]), ("nlp", True, ["vision"]), ("nlp", False, None)],
)
def test_no_list_is_written_that_excludes_an_admitted_workload(namespace, finished, allowed):
    answer = migrated("-f", "-", given=QUEUE % f"{{{VISION}}}" + WORKLOAD % (namespace, finished))

    assert answer["specs"]["a"].get("allowedNamespaces") == allowed
    assert ("has admitted Workloads of nlp" in answer["said"]) == (allowed is None)
