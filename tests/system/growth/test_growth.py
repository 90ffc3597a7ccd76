"""What is deleted costs nothing: no container, table or metric of any process grows with the objects that are gone.

The scheduler, the controllers and the history run in virtual time. The test plays two and then six teams, each with its
own nodes, namespace, queue, user, labels and one workload of every kind, and deletes them. Nothing may be larger after
the second round. Containers are found by walking the objects, so new ones are covered too. A container that keeps a
fixed number of recent entries names its limit in `LIMITS`.
"""

import copy
import itertools
import logging

import pytest
from prometheus_client import generate_latest

from tests.support.growth.installation import Installation
from tests.support.plugins.configuring import without_stored_usage
from tests.support.workloads import operators
from tests.system.growth import census
from tests.system.week.clock import DAY, HOUR
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import VOLCANO
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.controllers import metrics as controllers_metrics
from vcsched.history import metrics as history_metrics
from vcsched.kube import keys
from vcsched.kube.workloads import kinds

pytestmark = [pytest.mark.slow, pytest.mark.inside]

WAVES = 2
LIMITS = (
    "cache.cache.LOGGED",
    "policies.dependencies.replacements._MOST_PLACES",
    "policies.dependencies.waits._MOST_DEPARTED",
    "cache.gangs.succeeded_pods._MOST_PARKED",
    "controllers.store.TOMBSTONES",
    "kube.write.correlator.REMEMBERED",
    "model.lengths.FORMS",
    "model.lengths.SEEN",
)
"""The limits of the containers that keep recent entries. Each is set to 1, so that the first round fills them."""

SHARING = without_stored_usage(CONFIGURATIONS["sharing"])


def workloads(tag):
    """Return one workload of each kind that is watched, with labels, a user and constraints that no other has."""
    (workflow,) = (each for each in operators.example("argo") if each["kind"] == "Workflow")
    found = [*(obj for obj, _ in operators.samples().values()), workflow]
    assert {obj["kind"] for obj in found} == {each.kind for each in kinds.SOURCES if each.family == kinds.OWNERS}
    unique = {f"example.com/{tag}": tag, keys.USER: tag}
    avoided = [{"key": key, "operator": "NotIn", "values": [f"no-{tag}"]} for key in (f"no-{tag}", "node")]
    affinity = {
        "nodeAffinity": {manifests.REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": avoided}]}},
        "podAntiAffinity": {manifests.REQUIRED: [{"topologyKey": "node", "labelSelector": {"matchLabels": {tag: ""}}}]},
    }
    given = operators.template(affinity=affinity) | {"metadata": {"labels": unique, "annotations": unique}}
    for name, annotations in ("unique", {}), ("after", {keys.AFTER: f"unique-{tag}"}):
        found.append(operators.made("batch/v1", "Job", name, operators.indexed(2, given), annotations=annotations))
    found.append(operators.made("batch/v1", "Job", "too-big", operators.indexed(2, operators.template(cpu=1000))))
    for obj in (found := copy.deepcopy(found)):
        meta = obj["metadata"]
        meta |= {"name": f"{meta.pop('generateName', None) or meta['name']}-{tag}", "namespace": tag, "labels": unique}
        meta["annotations"] = meta.get("annotations", {}) | {operators.QUEUE: tag}
    return found


def play(installation, tag, *, is_kept_long):
    """Play a team, its nodes and its jobs from their creation to their deletion."""
    api = installation.api
    others = [api.create(manifests.namespace(tag, tag)), api.create(manifests.queue(tag, 1, False))]
    others.append(api.create(manifests.priority_class(tag, int(installation.clock.elapsed_s))))
    nodes = [manifests.node(f"{tag}-{number}", rack=f"{tag}-{number}") for number in range(33)]
    for node in nodes:
        node["metadata"]["labels"] |= {f"example.com/{tag}": tag, "node": node["metadata"]["name"]}
        api.create(node)
    installation.run(1)
    objects = [each for obj in workloads(tag) for each in installation.create(obj)]
    task = {"name": "worker", "replicas": 2, "template": operators.template(priorityClassName=tag)}
    meta = {"name": f"vcjob-{tag}", "namespace": tag}
    spec = {"schedulerName": "volcano", "queue": tag, "minAvailable": 2, "tasks": [task]}
    objects.append(api.create(manifests.api_object("batch.volcano.sh/v1alpha1", "Job", meta, spec=spec)))
    bare = manifests.api_object("v1", "Pod", meta | {"name": f"bare-{tag}"}, spec=operators.template()["spec"])
    objects.append(api.create(bare))
    installation.run(1, 1, 1, 1)
    installation.start_bound()
    installation.run(60)
    bound = [pod for pod in installation.pods() if pod["spec"].get("nodeName")]
    assert len(bound) > 0.8 * len(installation.pods())
    installation.scheduler.scheduler.metrics.exposition()
    installation.scheduler.ask("explain", kind="job", key=f"{tag}/too-big-{tag}")
    installation.finish([*(obj for obj in objects[:-2] if obj["kind"] != "Pod"), *bound])
    installation.run(1, 1, HOUR if is_kept_long else 1)
    for obj in (*(each for each in objects if each["kind"] != "Pod"), *api.list(VOLCANO, "PodGroup").values()):
        api.delete(obj, gracePeriodSeconds=0)
    installation.run(1)
    for pod in installation.pods():
        api.delete(pod, gracePeriodSeconds=0)
    for node in nodes:  # as Cluster Autoscaler does
        taint = {"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule", "value": node["metadata"]["name"]}
        api.patch(node, {"spec": {"taints": [taint]}})
    installation.run(1)
    for obj in (*nodes, *others, *api.list(VOLCANO, "PodGroup").values()):
        api.delete(obj)
    installation.run(1)


def sizes(installation):
    """Return the sizes of all containers, and the numbers of series, after all timers have run out."""
    installation.run(HOUR, DAY, 30 * DAY, *[1] * 200)  # caches are swept every so many sessions
    registries = controllers_metrics.REGISTRY, history_metrics.REGISTRY
    scrapes = installation.scheduler.scheduler.metrics.exposition(), *map(generate_latest, registries)
    processes = {name: vars(getattr(installation, name)) for name in ("scheduler", "history")}
    roots = {**processes, "controllers": installation.controllers, **census.module_globals()}
    found = census.entries(roots, skip=(installation, installation.engine, logging.root, logging.root.manager))
    for text in scrapes:
        found.update((line.split()[0].partition("{")[0],) for line in text.decode().splitlines() if line[0] != "#")
    return found


@pytest.mark.parametrize("configuration", [CONFIGURATIONS["shipped"], SHARING], ids=["shipped", "sharing"])
def test_no_process_is_larger_after_three_times_as_many_deleted_objects(configuration, tmp_path, monkeypatch, caplog):
    for name in LIMITS:
        monkeypatch.setattr(f"vcsched.{name}", 1)
    installation, numbers, rounds = Installation(tmp_path, configuration), itertools.count(10), []
    installation.api.create(manifests.node("lasting", cpu=1))
    for waves in WAVES, 3 * WAVES:
        for number in itertools.islice(numbers, waves):
            play(installation, f"team-{number}", is_kept_long=number % 2)
        rounds.append(sizes(installation))
    installation.stop()

    assert not (grown := census.grown(*rounds)), "\n".join(grown)
    assert [each.getMessage() for each in caplog.records if each.levelno >= logging.ERROR] == []


def test_the_census_reaches_the_containers_of_every_process(tmp_path):
    installation = Installation(tmp_path)
    installation.api.create(manifests.node("lasting"))
    before = sizes(installation)

    installation.create(operators.made("batch/v1", "Job", "stays", operators.indexed(2)))
    installation.api.create(manifests.queue("stays", 1, False))
    grown = sizes(installation) - before
    installation.stop()

    names = {"ClusterState.tasks", "Known._entries", "Store.objects", "Tracker._pods", "volcano_queue_weight"}
    assert names <= {path[-1] for path in grown}
