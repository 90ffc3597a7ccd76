"""What `custom.pod_routing_enable` renders. tests/system/e2e/test_routing.py tries it on an API server."""

import json

import pytest
import yaml

from tests.deploy.routing import POLICIES
from tests.support.deploy.chart_parts import THE_CONTROLLERS
from tests.support.deploy.rendering import CHART, RenderError, chart, rights
from tests.support.workloads.operators import operate, samples
from tests.support.workloads.world import WorkloadWorld
from tests.system.week.faults.marks import known_fault
from vcsched.kube import keys
from vcsched.kube.workloads import kinds

pytestmark = pytest.mark.slow

GANG_LABELS = set(yaml.safe_load((CHART / "files/gang-labels.yaml").read_text()))
WEBHOOKS = "MutatingWebhookConfiguration/vcsched"


def routing(*flags, **custom):
    return chart(*flags, custom={"pod_routing_enable": True, **custom})


def paths(objects):
    return [each["clientConfig"]["service"]["path"] for each in objects[WEBHOOKS]["webhooks"]]


def test_it_is_off_by_default_and_adds_only_policies_where_the_cluster_has_them():
    off, on = chart(POLICIES), routing(POLICIES)

    assert keys.ROUTE not in json.dumps(off)
    assert {name: on[name] for name in off} == off
    assert all("AdmissionPolicy" in name for name in on.keys() - off.keys())


def test_elsewhere_the_webhook_routes_and_does_no_more_unless_it_is_enabled():
    few = {"controller_enabled_controllers": "gc"}
    alone, both = routing(**few), routing(webhook_enable=True, **few)
    role = "ClusterRole/vcsched-controllers"

    assert paths(alone) == ["/pods/route"] * 2
    assert "ValidatingWebhookConfiguration/vcsched" not in alone
    assert paths(both) == paths(alone) + paths(chart(custom={"webhook_enable": True}))
    alone[THE_CONTROLLERS]["spec"]["template"]["spec"]["containers"][0]["args"].remove("--webhook-checks=false")
    assert (alone[THE_CONTROLLERS], rights(alone[role])) == (both[THE_CONTROLLERS], rights(both[role]))


def test_it_needs_a_scheduler_and_something_that_can_route():
    assert routing(POLICIES, controller_enable=False)
    for value in ("controller_enable", "scheduler_enable"):
        with pytest.raises(RenderError, match=f"needs custom.{value}"):
            routing(**{value: False})


def test_the_policy_follows_the_scheduler_names_and_the_described_kinds():
    kind = {"apiVersion": "a.io/v1", "kind": "K", "plural": "ks", "roleLabel": "a.io/role", "roles": [{"replicas": 1}]}

    objects = routing(POLICIES, scheduler_name=["one", "two"], scheduler_workload_kinds=[kind])

    spec = objects["MutatingAdmissionPolicy/vcsched-route-devices"]["spec"]
    assert '"a.io/role"' in spec["variables"][0]["expression"]
    assert all(text in spec["mutations"][0]["jsonPatch"]["expression"] for text in ('["one","two"]', 'value: "one"'))


def test_the_chart_knows_the_labels_of_all_gangs():
    of_roles = {source.role_label for source in kinds.SOURCES if source.role_label} | {keys.LWS_WORKER_INDEX}

    assert of_roles | {keys.KUEUE_GROUP, keys.PLUGINS_GROUP, keys.OLD_PLUGINS_GROUP} == GANG_LABELS


@pytest.mark.parametrize("named", ["", "default-scheduler"])
@pytest.mark.parametrize("kind", samples())
def test_a_workload_runs_if_only_its_pods_name_the_scheduler(kind, named):
    world, (workload, _) = WorkloadWorld(), samples()[kind]
    workload["metadata"]["annotations"] = {}
    world.nodes(4, cpu=4)
    world.upsert([json.loads(json.dumps(workload).replace('"volcano"', f'"{named}"'))])

    for stage in operate(workload):
        assert world.create(*stage) == len(world.made)

    roles = {task.role for task in world.gang_of().tasks.values()}
    assert len(roles) == 1 or all(GANG_LABELS & each["metadata"]["labels"].keys() for each in world.made.values())


@known_fault("AKS edits the webhooks' selectors, and Helm's next upgrade fails with a conflict")
def test_the_admissions_enforcer_of_aks_has_nothing_to_change():
    """It adds an expression to each webhook that lacks it, unless the configuration opts out."""
    added = {"key": "kubernetes.azure.com/managedby", "operator": "NotIn", "values": ["aks"]}
    meta, webhooks = map(routing()[WEBHOOKS].get, ("metadata", "webhooks"))

    opts_out = (meta.get("labels", {}) | meta.get("annotations", {})).get("admissions.enforcer/disabled") == "true"
    edited = [each["name"] for each in webhooks if added not in each["namespaceSelector"].get("matchExpressions", ())]

    assert opts_out or not edited
