"""What the chart renders to route pods. tests/system/e2e/test_routing.py tries it on an API server."""

import json

import pytest
import yaml

from tests.support.deploy.chart_parts import SCHEDULER, THE_CONTROLLERS, container
from tests.support.deploy.rendering import BEFORE_POLICIES, CHART, chart, kustomization, rights
from tests.support.workloads.operators import operate, samples
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube import keys
from vcsched.kube.workloads import kinds

pytestmark = pytest.mark.slow

GANG_LABELS = set(yaml.safe_load((CHART / "files/gang-labels.yaml").read_text()))
WEBHOOKS = "MutatingWebhookConfiguration/vcsched-teams"
GRANTS = {"grants": [{"namespace": "old", "subjects": [{"kind": "Group", "name": "g"}]}]}


def paths(objects):
    return {each["clientConfig"]["service"]["path"] for each in objects[WEBHOOKS]["webhooks"]}


def test_routing_adds_only_policies_where_the_cluster_has_them():
    off, on = chart(custom={"pod_routing_enable": False}), chart()

    assert [key for key in (keys.ROUTE, keys.TEAM) if key in json.dumps(off)] == []
    assert {name: on[name] for name in off} == off
    assert all("AdmissionPolicy" in name for name in on.keys() - off.keys())


def test_elsewhere_the_webhook_routes_and_does_no_more_unless_it_is_enabled():
    few = {"controller_enabled_controllers": "gc"}
    alone, both = chart(BEFORE_POLICIES, custom=few), chart(BEFORE_POLICIES, custom=few | {"webhook_enable": True})
    role = "ClusterRole/vcsched-controllers"

    assert paths(alone) == paths(both) == {"/pods/route", "/authors"}
    assert {
        "ValidatingWebhookConfiguration/vcsched",
        "MutatingWebhookConfiguration/vcsched",
    } <= both.keys() - alone.keys()
    alone[THE_CONTROLLERS]["spec"]["template"]["spec"]["containers"][0]["args"].remove("--webhook-checks=false")
    assert (alone[THE_CONTROLLERS], rights(alone[role])) == (both[THE_CONTROLLERS], rights(both[role]))


def test_where_nothing_can_route_the_pods_of_teams_are_still_checked():
    objects = chart(BEFORE_POLICIES, custom={"controller_enable": False})

    assert [name for name in objects if name.startswith("Mutating")] == []
    assert "ValidatingAdmissionPolicyBinding/vcsched-route-all.teams" in objects


@pytest.mark.parametrize("by_label", [True, False])
def test_a_grant_has_every_safeguard_of_a_team(by_label):
    objects = chart(custom={"pod_routing_enable": by_label}, user_access=GRANTS)

    of_teams = {name.removesuffix(".teams") for name in chart() if name.endswith(".teams")}
    assert {name.removesuffix(".grants") for name in objects if name.endswith(".grants")} == of_teams != set()
    for process in SCHEDULER, "Deployment/vcsched-history":
        assert "--team-namespaces=old" in container(objects[process])["args"]


def test_the_policy_follows_the_scheduler_names_and_the_described_kinds():
    kind = {"apiVersion": "a.io/v1", "kind": "K", "plural": "ks", "roleLabel": "a.io/role", "roles": [{"replicas": 1}]}

    objects = chart(custom={"scheduler_name": ["one", "two"], "scheduler_workload_kinds": [kind]})

    spec = objects["MutatingAdmissionPolicy/vcsched-route-devices"]["spec"]
    assert '"a.io/role"' in spec["variables"][0]["expression"]
    assert all(text in spec["mutations"][0]["jsonPatch"]["expression"] for text in ('["one","two"]', 'value: "one"'))
    for name in ("MutatingAdmissionPolicy/vcsched-authors", "ValidatingAdmissionPolicy/vcsched-users"):
        rule = objects[name]["spec"]["matchConstraints"]["resourceRules"][-1]
        assert (rule["apiGroups"], rule["resources"]) == (["a.io"], ["ks"])


def test_names_of_users_are_checked_on_every_kind_from_which_the_scheduler_reads_them():
    rules = chart()["ValidatingAdmissionPolicy/vcsched-users"]["spec"]["matchConstraints"]["resourceRules"]
    checked = {(group, plural) for rule in rules for group in rule["apiGroups"] for plural in rule["resources"]}

    sources = (*kinds.SOURCES, *kinds.REPLICATED, kinds.VCJOB)
    assert [each.name for each in sources if checked.isdisjoint({(each.group, each.plural), (each.group, "*")})] == []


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


def test_the_admissions_enforcer_of_aks_has_nothing_to_change():
    """It adds an expression to the selector of each webhook, unless the configuration opts out."""
    for objects in chart(BEFORE_POLICIES, custom={"webhook_enable": True}), kustomization("admission/webhook"):
        found = [each["metadata"] for each in objects.values() if each["kind"].endswith("WebhookConfiguration")]

        assert [each["annotations"].get("admissions.enforcer/disabled") for each in found] == ["true"] * 4
