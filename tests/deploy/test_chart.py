"""What the chart renders, and that it is what the kustomizations install."""

import json
import re
import subprocess

import pytest
import yaml

from tests.matrix.cluster import Cluster
from tests.support.deploy.chart_parts import MONITORING, SCHEDULER, THE_CONTROLLERS, container
from tests.support.deploy.rendering import (
    BEFORE_POLICIES,
    CHART,
    DEPLOY,
    VERSION,
    RenderError,
    chart,
    kustomization,
    rights,
)
from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import without_stored_usage
from tests.support.programs import program
from tests.support.workloads.described_kinds import DOCUMENTED_KINDS
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.cli import shipped
from vcsched.cli.controllers import controllers
from vcsched.conf.reader import parse
from vcsched.controllers.settings import CONTROLLERS, JOB_PLUGINS, enabled_controllers
from vcsched.daemon.options.flags import parse_options
from vcsched.daemon.options.settings import gates_of, kinds_of
from vcsched.kube.objects import KINDS
from vcsched.kube.watch import autoscalers
from vcsched.kube.workloads.described import sources_in
from vcsched.kube.workloads.kinds import SOURCES

pytestmark = pytest.mark.slow

CONFIGURATION = (DEPLOY / "volcano-scheduler.conf").read_text()


def controllers_rights(**custom):
    return rights(chart(custom=custom)["ClusterRole/vcsched-controllers"])


def comparable(value):
    """An object without what differs by design: Helm's labels, and what only matters with a second replica."""
    if isinstance(value, list):
        return [comparable(each) for each in value]
    if not isinstance(value, dict):
        return re.sub(r"\n+", "\n", value).rstrip() if isinstance(value, str) else value
    if value.get("kind") in ("Role", "ClusterRole") and "rules" in value:
        return rights(value)
    ignored = {"app.kubernetes.io/instance", "app.kubernetes.io/managed-by", "affinity", "imagePullPolicy"}
    ignored |= {"protocol"} if value.get("protocol") == "TCP" else set()  # the default
    if value.get("kind") not in (None, "Deployment") and "metadata" in value:
        value = value | {"metadata": {key: each for key, each in value["metadata"].items() if key != "labels"}}
    return {key: comparable(each) for key, each in value.items() if key not in ignored}


def test_helm_finds_nothing_to_complain_of():
    subprocess.run([program("helm"), "lint", "--strict", "--kube-version=1.34.0", CHART], check=True)


@pytest.mark.parametrize("webhook", [False, True])
def test_the_chart_installs_what_the_kustomizations_do(webhook):
    others = (
        ["admission/webhook"] if webhook else ["controllers", "admission/interruptions", "admission/teams/mutations"]
    )
    expected = kustomization("first", ".", "admission", *others)
    del expected["Namespace/volcano-system"]
    custom = {
        "scheduler_replicas": 1,
        "controller_replicas": 1,
        "webhook_enable": webhook,
        "webhook_cert_manager": webhook,
        "history_enable": False,  # it comes with the chart only
        "scheduler_resources": container(expected[SCHEDULER])["resources"],
        "controller_resources": container(expected[THE_CONTROLLERS])["resources"],
    }
    rendered = chart(*[BEFORE_POLICIES] * webhook, custom=custom)
    plugins = "  - name: numa-aware\n  - {name: fairshare, arguments: {fairshare.persistState: 'true'}}\n"
    plugins += "  - {name: deviceshare, arguments: {deviceshare.VGPUEnable: true}}\n"
    everything = {
        "scheduler_config_override": CONFIGURATION + plugins + "metrics: {type: prometheus_adaptor}\n",
        "scheduler_feature_gates": "SchedulingGatesQueueAdmission=true",
        "scheduler_extra_args": ["--scheduler-sharding-mode=soft"],
        "namespace_queue_enable": True,
    }
    with_all_features = chart(custom=everything)
    for role in ("ClusterRole/vcsched-scheduler", "Role/vcsched-scheduler-lease"):
        rendered[role] = with_all_features[role]
    for name in (SCHEDULER, THE_CONTROLLERS):  # the image check comes with the chart only
        pod = rendered[name]["spec"]["template"]
        assert [each["name"] for each in pod["spec"].pop("initContainers")] == ["check-image"]
        default = {"kubectl.kubernetes.io/default-container": container(expected[name])["name"]}
        assert pod["metadata"].pop("annotations") == default

    assert rendered.keys() - expected.keys() == {"Service/vcsched-controllers-service"}
    for name, obj in expected.items():
        assert comparable(rendered[name]) == comparable(obj), name


def test_the_package_knows_the_flags_and_the_configuration_of_a_default_installation():
    objects = chart()
    configuration = objects["ConfigMap/vcsched-scheduler-configmap"]["data"]["volcano-scheduler.conf"]

    *flags, level = shipped.scheduler_flags()
    history = (
        "--history-url=https://vcsched-history.volcano-system.svc:11253",
        "--history-token-file=/history/token",
    )
    assert container(objects[SCHEDULER])["args"] == [*flags, *history, level]
    assert container(objects[THE_CONTROLLERS])["args"] == shipped.controllers_flags()
    assert yaml.safe_load(configuration) == yaml.safe_load(shipped.CONFIGURATION.read_text())


@pytest.mark.parametrize(("is_on", "running"), [(True, [0, 2]), (False, [4, 0])])
def test_one_value_lets_a_gang_reclaim_its_share_from_another_gang(is_on, running):
    config_map = chart(custom={"scheduler_reclaim_enable": is_on})["ConfigMap/vcsched-scheduler-configmap"]
    cluster = Cluster(parse(without_stored_usage(config_map["data"]["volcano-scheduler.conf"])))
    cluster.nodes(4, cpu=4)

    for name, pods in ("borrower", 4), ("owner", 2):
        cluster.queue(name)
        cluster.gang(name, pods=pods, cpu=4, queue=name)
        cluster.settle()

    assert [len(cluster.nodes_of(name)) for name in ("borrower", "owner")] == running


def test_the_week_shares_with_the_configuration_of_that_value():
    config_map = chart(custom={"scheduler_reclaim_enable": True})["ConfigMap/vcsched-scheduler-configmap"]

    assert yaml.safe_load(config_map["data"]["volcano-scheduler.conf"]) == yaml.safe_load(CONFIGURATIONS["sharing"])


def test_reclaim_comes_with_the_rights_of_the_same_configuration_as_an_override():
    expected = yaml.safe_load(shipped.sharing_configuration())
    role = "ClusterRole/vcsched-scheduler"

    objects = chart(custom={"scheduler_reclaim_enable": True})

    assert (
        yaml.safe_load(objects["ConfigMap/vcsched-scheduler-configmap"]["data"]["volcano-scheduler.conf"]) == expected
    )
    assert objects[role] == chart(custom={"scheduler_config_override": expected})[role]


def test_one_value_gives_the_scheduler_alone():
    names = {name for name in chart(custom={"controller_enable": False}) if "CustomResourceDefinition" not in name}

    assert SCHEDULER in names
    assert [
        name
        for name in names
        if not re.search("/vcsched-(scheduler|tls|caller|user|request-pods|route|team|authors|runner)", name)
    ] == []


@pytest.mark.parametrize("name", [SCHEDULER, THE_CONTROLLERS, "Deployment/vcsched-history"])
def test_every_program_can_write_a_temporary_file(name):
    """Some builds of Python have no files in memory, and the key of the TLS port needs one on disk."""
    pod = chart()[name]["spec"]["template"]["spec"]
    mounted = {each["mountPath"]: each["name"] for each in pod["containers"][0]["volumeMounts"]}

    assert {"name": mounted["/tmp"], "emptyDir": {}} in pod["volumes"]


@pytest.mark.parametrize(
    ("custom", "has_crds"),
    [
        ({}, True),
        ({"crds_enable": False}, False),
        ({"controller_enable": False}, False),
        ({"controller_enable": False, "crds_enable": True}, True),
    ],
)
def test_without_sight_of_the_cluster_a_scheduler_alone_leaves_volcano_s_crds(custom, has_crds):
    assert any(name.startswith("CustomResourceDefinition/") for name in chart(custom=custom)) == has_crds


@pytest.mark.parametrize(
    ("folder", "policies"), [(".", {"vcsched-caller", "vcsched-request-pods"}), ("controllers", {"vcsched-commands"})]
)
def test_a_right_comes_with_the_policy_that_limits_it(folder, policies):
    custom = {"scheduler_enable": folder == ".", "controller_enable": folder != ".", "admission_enable": False}

    for objects in kustomization(folder), chart(custom=custom):
        bindings = [each for each in objects.values() if each["kind"] == "ValidatingAdmissionPolicyBinding"]
        assert {each["spec"]["policyName"] for each in bindings} >= policies
        assert objects.keys() >= {f"ValidatingAdmissionPolicy/{name}" for name in policies}


def test_those_policies_follow_the_release_s_name_and_namespace():
    objects = chart(release="b", namespace="ns")
    text = json.dumps([objects[f"ValidatingAdmissionPolicy/b-{name}"] for name in ("caller", "request-pods")])

    assert "volcano-system" not in text
    assert "system:serviceaccount:ns:b-scheduler" in text
    assert objects["ValidatingAdmissionPolicyBinding/b-caller"]["spec"]["policyName"] == "b-caller"


def test_no_tool_deletes_the_crds():
    crds = [obj for name, obj in chart().items() if name.startswith("CustomResourceDefinition/")]

    assert len(crds) >= 9
    for obj in [*crds, *kustomization("first").values()]:
        annotations = obj["metadata"]["annotations"]
        assert annotations["helm.sh/resource-policy"] == "keep"
        assert annotations["argocd.argoproj.io/sync-options"] == "Prune=false,Delete=false"
        assert annotations["kustomize.toolkit.fluxcd.io/prune"] == "disabled"


@pytest.mark.parametrize("name", ["vcsched-scheduler", "vcsched-controllers"])
def test_two_replicas_are_guarded_by_a_budget_and_a_network_policy(name):
    objects = chart()
    deployment = objects[f"Deployment/{name}"]["spec"]
    policy = objects[f"NetworkPolicy/{name}"]["spec"]

    assert deployment["replicas"] == 2
    assert objects[f"PodDisruptionBudget/{name}"]["spec"]["selector"] == deployment["selector"] == policy["podSelector"]
    (metrics,) = objects[f"Service/{name}-service"]["spec"]["ports"]
    assert [rule["ports"] for rule in policy["ingress"]] == [[{"port": metrics["port"]}]]


def test_values_reach_the_programs_as_flags_that_they_accept():
    custom = {
        "scheduler_name": "batch",
        "scheduler_kube_api_qps": 1_000_000,
        "scheduler_feature_gates": "PriorityClass=false",
        "scheduler_plugins_dir": "/plugins",
        "scheduler_plugins_configmap": "mine",
        "ignored_provisioners": "a,b",
        "controller_enabled_controllers": "*,-pg-controller",
        "controller_disabled_job_plugins": ["ssh", "mpi"],
        "controller_config_override": "networkTopologyDiscovery: []",
        "controller_log_level": 0,
        "controller_worker_threads": 3,
        "controller_metrics_enable": False,
    }
    objects = chart(release="b", namespace="ns", custom=custom, basic={"image_registry": "r.example/"})

    options, _ = parse_options(container(objects["Deployment/b-scheduler"])["args"])
    flags = controllers.make_context("controllers", container(objects["Deployment/b-controllers"])["args"]).params

    assert container(objects["Deployment/b-scheduler"])["image"] == f"r.example/vcsched:{VERSION}"
    assert (options.scheduler_name, options.kube_api_qps, options.plugins_dir) == (("batch",), 1_000_000, "/plugins")
    assert ("coordination.k8s.io", "leases", "update", "batch") in rights(objects["Role/b-scheduler-lease"])
    assert (flags["disable_job_plugins"], flags["verbosity"], flags["listen_address"]) == ({"ssh", "mpi"}, "0", None)
    assert f"ConfigMap/{flags['configmap']}" in objects
    assert ("", "configmaps", "get", flags["configmap"]) in rights(objects["Role/b-controllers"])
    assert "in ['batch']" in json.dumps(objects["ValidatingAdmissionPolicy/b-pods"])
    assert objects["ValidatingAdmissionPolicyBinding/b-pods"]["spec"]["policyName"] == "b-pods"
    assert {obj["metadata"].get("namespace", "ns") for obj in objects.values()} == {"ns"}


def test_the_scheduler_may_read_a_plugin_s_kinds_only_if_the_plugin_is_configured():
    def groups(configuration):
        role = chart(custom={"scheduler_config_override": configuration})["ClusterRole/vcsched-scheduler"]
        return {group for group, *_ in rights(role)}

    assert groups(CONFIGURATION) - groups("actions: allocate") == {"batch.volcano.sh", "topology.volcano.sh"}
    assert groups("tiers: [{plugins: [{name: numa-aware}]}]") - groups("actions: allocate") == {"nodeinfo.volcano.sh"}


@pytest.mark.parametrize(("argument", "locks"), [("VGPUEnable", False), ("AscendHAMiVNPUEnable", True)])
def test_the_scheduler_may_lock_nodes_if_a_device_plugin_reads_the_lock(argument, locks):
    configuration = f"tiers: [{{plugins: [{{name: deviceshare, arguments: {{deviceshare.{argument}: true}}}}]}}]"
    role = chart(custom={"scheduler_config_override": configuration})["ClusterRole/vcsched-scheduler"]

    assert any(right[:3] == ("", "nodes", "patch") for right in rights(role)) == locks


def test_the_controllers_role_follows_what_is_enabled():
    queue_only = controllers_rights(controller_enabled_controllers="queue")
    no_ssh = controllers_rights(controller_disabled_job_plugins=["ssh"])

    assert {resource for _, resource, verb, _ in queue_only if verb in ("create", "delete")} == {
        "events", "subjectaccessreviews", "tokenreviews", "commands",
    }  # fmt: skip
    assert {resource for _, resource, _, _ in controllers_rights() - no_ssh} == {"secrets"}
    assert controllers_rights(controller_disabled_job_plugins=["svc"]) == controllers_rights()  # ray needs the same


def test_the_stop_controller_alone_may_follow_and_end_pods():
    granted = {(resource, verb) for _, resource, verb, _ in controllers_rights(controller_enabled_controllers="stop")}

    assert granted >= {("pods", "list"), ("pods", "watch"), ("pods", "patch"), ("pods/status", "patch")}


@pytest.mark.parametrize("text", ["-job, -Gc-controller", "+pg-controller,queue", "*,-sharding-controller,-hypernode"])
def test_the_chart_reads_the_list_of_controllers_as_the_program_does(text):
    spelled_out = ",".join(sorted(enabled_controllers(text)))

    assert controllers_rights(controller_enabled_controllers=text) == controllers_rights(
        controller_enabled_controllers=spelled_out
    )


def test_every_comment_above_a_rule_of_the_controllers_names_who_needs_it():
    text = (DEPLOY / "controllers" / "rbac.yaml").read_text()
    template = (CHART / "templates" / "controllers-rbac.yaml").read_text()
    known = {"all", "webhook", "plugin", "plugins", "and", *CONTROLLERS, *JOB_PLUGINS}

    for comment in re.findall(r"(?m)^(?!  #).*\n  # ([^:\n]*)", text):
        assert set(re.findall(r"\w+", comment)) <= known, comment
    assert " ".join(f'"{name}"' for name in CONTROLLERS) in template


@pytest.mark.parametrize(
    ("custom", "complaint"),
    [
        ({"scheduler_replica": 3}, "scheduler_replica"),
        ({"cluster_size": "huge"}, "cluster_size"),
        ({"leader_elect_enable": False}, "without custom.leader_elect_enable it must be 1"),
        ({"controller_enabled_controllers": "jobs"}, 'there is no controller "jobs"'),
        ({"scheduler_config_override": "actions: ["}, "scheduler_config_override is not YAML"),
        ({"scheduler_user_fairshare_enable": True, "scheduler_config_override": CONFIGURATION}, "cannot be combined"),
        ({"scheduler_reclaim_enable": True, "scheduler_config_override": CONFIGURATION}, "cannot be combined"),
    ],
)
def test_wrong_values_are_refused_by_name(custom, complaint):
    with pytest.raises(RenderError, match=complaint):
        chart(custom=custom)


@pytest.mark.parametrize(("names", "lease"), [(None, "volcano"), ("batch", "batch"), (["a", "b"], "volcano")])
def test_the_role_allows_the_lease_that_the_scheduler_takes(names, lease):
    objects = chart(custom={"scheduler_name": names})

    options, _ = parse_options(container(objects[SCHEDULER])["args"])

    assert options.leader_elect_resource_name == lease
    assert ("coordination.k8s.io", "leases", "update", lease) in rights(objects["Role/vcsched-scheduler-lease"])


def test_without_a_lease_the_old_pod_ends_before_the_new_one_starts():
    objects = chart(custom={"leader_elect_enable": False, "scheduler_replicas": 1, "controller_replicas": 1})

    assert objects[SCHEDULER]["spec"]["strategy"] == {"type": "Recreate"}
    rules = [rule for each in objects.values() for rule in each.get("rules") or ()]
    assert [rule["verbs"] for rule in rules if "leases" in rule["resources"]] == [["list"]]  # the heartbeats of nodes
    assert json.dumps(objects).count("leases") == 1


def test_monitoring_is_installed_where_the_operator_is():
    added = chart(MONITORING).keys() - chart().keys()

    assert added == {
        "ServiceMonitor/vcsched-scheduler", "ServiceMonitor/vcsched-controllers", "PrometheusRule/vcsched-alerts",
        "ServiceMonitor/vcsched-history", "ConfigMap/vcsched-dashboards",
        *(f"{kind}/vcsched-scraper" for kind in ("ServiceAccount", "ClusterRole", "ClusterRoleBinding", "Secret")),
    }  # fmt: skip


def test_the_schema_and_the_manual_know_every_value():
    values = yaml.safe_load((CHART / "values.yaml").read_text())
    schema = json.loads((CHART / "values.schema.json").read_text())["properties"]
    named = re.findall(
        r"\b(basic|custom|monitoring|network_policy)\.(\w+)", (DEPLOY.parent / "docs/tasks/install.md").read_text()
    )

    assert {name: set(section) for name, section in values.items()} == {
        name: set(schema[name]["properties"]) for name in values
    }
    assert [(section, key) for section, key in named if key not in values[section]] == []


def test_a_grant_opens_the_questions_and_no_port_forward():
    subjects = [{"kind": "Group", "name": "team"}]
    objects = chart(user_access={"grants": [{"namespace": "vision", "subjects": subjects}], "may_ask": []})
    rule, runner, token = objects["Role/vcsched-user-questions"]["rules"]
    service = objects[f"Service/{rule['resourceNames'][0].split(':')[1]}"]["spec"]

    assert objects["RoleBinding/vcsched-user-questions"]["subjects"] == subjects
    assert rule["resources"] == ["services/proxy"]
    assert (token["resources"], token["resourceNames"]) == (["serviceaccounts/token"], ["vcsched-caller"])
    assert (runner["resources"], runner["resourceNames"], runner["verbs"]) == (
        ["podtemplates"],
        ["vcsched-runner"],
        ["get"],
    )
    assert service["selector"] == objects[SCHEDULER]["spec"]["selector"]["matchLabels"]
    assert objects["RoleBinding/vcsched-user"]["metadata"]["namespace"] == "vision"
    assert {"ports": [{"port": 11253}]} in objects["NetworkPolicy/vcsched-scheduler"]["spec"]["ingress"]


def test_a_grant_opens_a_shell():
    objects = chart(user_access={"grants": [{"namespace": "vision", "subjects": [{"kind": "Group", "name": "team"}]}]})

    assert "pods/exec" in {resource for _, resource, *_ in rights(objects["ClusterRole/vcsched-user"])}


def test_the_standard_roles_are_extended():
    objects = chart()

    for role in ("view", "edit"):
        labels = objects[f"ClusterRole/vcsched-jobs-{role}"]["metadata"]["labels"]
        assert labels[f"rbac.authorization.k8s.io/aggregate-to-{role}"] == "true"


def test_without_the_admission_policies_a_grant_allows_no_commands():
    grants = [{"namespace": "vision", "subjects": [{"kind": "Group", "name": "team"}]}]
    objects = chart(user_access={"grants": grants}, custom={"admission_enable": False})

    assert "commands" not in {resource for _, resource, *_ in rights(objects["ClusterRole/vcsched-user"])}


@pytest.mark.parametrize("has_policies", [True, False])
def test_a_grant_writes_the_status_of_a_vcjob_only_under_its_policy(has_policies):
    grants = [{"namespace": "vision", "subjects": [{"kind": "Group", "name": "team"}]}]
    objects = chart(user_access={"grants": grants}, custom={"admission_enable": has_policies})

    def verbs(role):
        return {verb for _, resource, verb, _ in rights(objects[f"ClusterRole/{role}"]) if resource == "jobs/status"}

    assert verbs("vcsched-user") == ({"get", "update", "abort"} if has_policies else {"get"})
    assert ("ValidatingAdmissionPolicyBinding/vcsched-abort" in objects) == has_policies
    assert (verbs("vcsched-jobs-view"), verbs("vcsched-jobs-edit")) == ({"get"}, set())


@pytest.mark.parametrize(
    ("switches", "is_checked"),
    [
        ("ignoresAllowedNamespaces: true", False),
        ("profile: reference", True),
        ("profile: reference, ignoresAllowedNamespaces: false", True),
    ],
)
def test_admission_checks_allowed_namespaces_only_if_the_scheduler_does(switches, is_checked):
    objects = chart(custom={"scheduler_config_override": f"actions: allocate\ncompatibility: {{{switches}}}"})

    assert ("ValidatingAdmissionPolicyBinding/vcsched-allowed-namespaces" in objects) == is_checked


@pytest.mark.slow
@pytest.mark.parametrize("is_protected", [True, False])
def test_the_protection_of_root_is_lifted_in_the_policy_and_the_webhook_alike(is_protected):
    name = "ValidatingAdmissionPolicy/vcsched-queues"
    objects = chart(custom={"admission_root_queue_protection_enable": is_protected, "webhook_enable": True})

    kept = objects[name]["spec"]["validations"]
    lifted = [each for each in chart()[name]["spec"]["validations"] if each not in kept]
    assert ["root queue" in each["message"] for each in lifted] == [True] * (not is_protected)
    args = [each for each in container(objects[THE_CONTROLLERS])["args"] if not each.startswith("--tls-")]
    flags = controllers.make_context("controllers", args).params
    assert flags["enable_root_queue_protection"] == is_protected


def test_derived_gangs_can_be_turned_off():
    args = container(chart(custom={"scheduler_gangs_from": []})[SCHEDULER])["args"]

    assert not [each for each in args if "gangs-from" in each]


def test_the_scheduler_may_patch_pods_and_nodes_only_for_the_features_that_need_it():
    def patched(**custom):
        return {
            kind
            for _, kind, verb, *_ in rights(chart(custom=custom)["ClusterRole/vcsched-scheduler"])
            if verb == "patch"
        }

    plain = patched()
    assert patched(scheduler_feature_gates="SchedulingGatesQueueAdmission=true") - plain == {"pods"}
    assert patched(scheduler_extra_args=["--scheduler-sharding-mode=hard"]) - plain == {"nodes"}


@pytest.mark.parametrize(
    "custom",
    [
        {},
        {"scheduler_gangs_from": ["groups"], "scheduler_extra_args": ["--csi-storage=false", "--priority-class=false"]},
        {"scheduler_workload_kinds": DOCUMENTED_KINDS},
        {"scheduler_node_autoscaling": False},
        {"scheduler_gangs_from": [], "scheduler_extra_args": ["--gangs-from", "owners"]},
        {
            "scheduler_gangs_from": [],
            "scheduler_feature_gates": "DynamicResourceAllocation=false,PodDisruptionBudgetsSupport=false,"
            "PriorityClass=false,WorkLoadSupport=false",
        },
    ],
)
def test_the_scheduler_may_watch_exactly_what_it_watches(custom):
    objects = chart(custom=custom)
    options, _ = parse_options(container(objects[SCHEDULER])["args"])
    watched = [KINDS[kind] for kind in kinds_of(options, gates_of(options, "v1.36.0"))]
    watched += [source for source in SOURCES if source.family in options.gangs_from]
    watched += sources_in(options.workload_kinds)
    watched += autoscalers.WATCHED if options.node_autoscaling != "false" else ()
    of_plugins = {("batch.volcano.sh", "jobs"), ("topology.volcano.sh", "hypernodes")}

    allowed = {right[:2] for right in rights(objects["ClusterRole/vcsched-scheduler"]) if right[2] == "watch"}

    assert allowed == {(each.group, each.plural) for each in watched} | of_plugins


def test_a_configuration_may_be_a_map():
    discovery = {"networkTopologyDiscovery": [{"source": "label", "enabled": True}]}
    scheduling = yaml.safe_load(CONFIGURATION)

    objects = chart(custom={"controller_config_override": discovery, "scheduler_config_override": scheduling})

    for component, given in (("controllers", discovery), ("scheduler", scheduling)):
        (text,) = objects[f"ConfigMap/vcsched-{component}-configmap"]["data"].values()
        assert yaml.safe_load(text) == given


@pytest.mark.parametrize("release", ["r" * 53, "1.with.dots"])
def test_any_release_name_gives_valid_services_that_alerts_and_webhooks_find(release):
    objects = chart(MONITORING, release=release, custom={"webhook_enable": True})
    services = {name.removeprefix("Service/") for name in objects if name.startswith("Service/")}
    webhooks = objects[f"ValidatingWebhookConfiguration/{release}"]["webhooks"]
    rules = json.dumps(objects[f"PrometheusRule/{release}-alerts"])
    _, volume = objects[f"Deployment/{release}-controllers"]["spec"]["template"]["spec"]["volumes"]

    assert all(re.fullmatch("[a-z][-a-z0-9]{0,62}", name) for name in services)
    (history,) = re.findall(r"--history-url=https://([^.]+)", str(objects[f"Deployment/{release}-scheduler"]))
    services -= {"vcsched-tls", "vcsched-tls-all"}  # commands know these by name
    assert services == {webhooks[0]["clientConfig"]["service"]["name"], history, *re.findall(r'job=\\"([^\\]+)', rules)}
    assert f"Secret/{volume['secret']['secretName']}" in objects


def test_on_openshift_the_pods_leave_user_and_group_to_the_cluster():
    custom = {"scheduler_config_override": CONFIGURATION}
    objects = chart("--api-versions=security.openshift.io/v1", "--is-upgrade", custom=custom)
    pods = [objects[name]["spec"]["template"] for name in (SCHEDULER, THE_CONTROLLERS)]

    for pod in (*pods, objects["Pod/vcsched-check-conf"]):
        assert pod["spec"]["securityContext"] == {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}


def test_the_readme_s_job_starts_beside_the_default_installation_on_kind_with_two_cpus():
    world = SessionWorld(CONFIGURATION)
    world.node("kind", cpu=2, memory="2Gi")
    world.pod("kube-system", node="kind", cpu="950m", memory="290Mi", scheduler="default-scheduler")
    for name in (SCHEDULER, THE_CONTROLLERS):
        deployment = chart()[name]
        for replica in range(deployment["spec"]["replicas"]):
            requests = container(deployment)["resources"]["requests"]
            world.pod(
                f"{container(deployment)['name']}-{replica}", node="kind", scheduler="default-scheduler", **requests
            )
    job = yaml.safe_load((DEPLOY.parent / "examples" / "job.yaml").read_text())
    world.gang("train", pods=job["spec"]["parallelism"], **container(job)["resources"]["requests"])

    world.session()

    assert world.bound("train") == 3


def test_scripts_get_their_runner_from_the_scheduler_s_image_and_registry():
    objects = chart(basic={"image_registry": "registry.example.com", "image_pull_secret": "pull"})
    pod = objects["PodTemplate/vcsched-runner"]["template"]["spec"]
    scheduler = objects[SCHEDULER]["spec"]["template"]["spec"]

    assert pod["containers"][0]["image"] == scheduler["containers"][0]["image"]
    assert pod["imagePullSecrets"] == [{"name": "pull"}]
