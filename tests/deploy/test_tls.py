"""Which ports an installation opens, and who verifies whose certificate."""

import pytest

from tests.support.deploy.chart_parts import MONITORING, container
from tests.support.deploy.rendering import RenderError, chart, kustomization, rights

pytestmark = pytest.mark.slow

COMPONENTS = "scheduler", "controllers", "history"


def of_kind(objects, kind):
    return [each["spec"] for each in objects.values() if each["kind"] == kind]


def flag(objects, component, name):
    """Return the value of a component's flag, or None."""
    arguments = container(objects[f"Deployment/vcsched-{component}"])["args"]
    return next((each.partition("=")[2] for each in arguments if each.startswith(f"--{name}=")), None)


@pytest.mark.parametrize("is_chart", [True, False], ids=["chart", "kustomization"])
def test_by_default_only_tls_ports_are_reachable(is_chart):
    objects = (
        chart(MONITORING, custom={"webhook_enable": True}) if is_chart else kustomization(".", "admission/webhook")
    )
    policies, services = of_kind(objects, "NetworkPolicy"), of_kind(objects, "Service")
    admitted = {port["port"] for each in policies for rule in each["ingress"] for port in rule["ports"]}

    assert (len(policies), admitted) == (len(of_kind(objects, "Deployment")), {11253, 8443})
    assert {port["targetPort"] for each in services for port in each["ports"]} == {"https", "webhook"}
    for name in COMPONENTS if is_chart else COMPONENTS[:2]:  # also where NetworkPolicies are not enforced
        assert flag(objects, name, "listen-address").startswith("127.0.0.1:")
    assert flag(objects, "scheduler", "page-address").startswith("127.0.0.1:")


def test_every_user_may_ask_through_one_service_of_the_ready_schedulers_and_one_of_all():
    objects = chart()

    ready, every = objects["Service/vcsched-tls"]["spec"], objects["Service/vcsched-tls-all"]["spec"]
    assert "publishNotReadyAddresses" not in ready
    assert every == ready | {"publishNotReadyAddresses": True}
    assert [each["name"] for each in objects["RoleBinding/vcsched-user-questions"]["subjects"]] == [
        "system:authenticated"
    ]
    assert {name for *_, name in rights(objects["Role/vcsched-user-questions"])} == {
        "https:vcsched-tls:https",
        "https:vcsched-tls-all:https",
        "vcsched-caller",
        "vcsched-runner",
    }


def test_one_value_keeps_the_scrapers_that_were_set_up_for_volcano():
    objects = chart(MONITORING, custom={"plain_metrics_enable": True})

    for name, port in zip(COMPONENTS, (8080, 8081, 8081), strict=True):
        service = objects[f"Service/vcsched-{name}-service"]
        rule = {"from": [{"namespaceSelector": {}}], "ports": [{"port": port}]}
        assert flag(objects, name, "listen-address") == f":{port}"
        assert service["metadata"]["annotations"]["prometheus.io/port"] == str(port)
        assert {"name": "metrics", "port": port, "targetPort": "metrics"} in service["spec"]["ports"]
        assert {"name": "metrics", "containerPort": port} in container(objects[f"Deployment/vcsched-{name}"])["ports"]
        assert rule in objects[f"NetworkPolicy/vcsched-{name}"]["spec"]["ingress"]
        assert objects[f"ServiceMonitor/vcsched-{name}"] == chart(MONITORING)[f"ServiceMonitor/vcsched-{name}"]


def test_the_chart_renders_no_key_so_argo_cd_has_none_to_replace():
    objects = chart(MONITORING)

    assert flag(objects, "history", "secure-secret") == flag(objects, "scheduler", "secure-secret")
    for name in COMPONENTS:
        secret = flag(objects, name, "secure-secret").removeprefix("volcano-system/")
        assert "data" not in objects[f"Secret/{secret}"]
        assert rights(objects[f"Role/{secret}"]) == {("", "secrets", verb, secret) for verb in ("get", "update")}
        assert f"vcsched-{name}" in [each["name"] for each in objects[f"RoleBinding/{secret}"]["subjects"]]


def test_an_upgrade_cannot_begin_without_the_secret_of_the_certificate():
    hook = chart("--is-upgrade", tls={"secret": "ours"})["Pod/vcsched-check-scheduler-image"]["spec"]

    (volume,), (mount,) = hook["volumes"], hook["containers"][0]["volumeMounts"]
    assert (volume["secret"]["secretName"], volume["name"]) == ("ours", mount["name"])


def test_a_certificate_of_one_s_own_is_served_by_all_and_verified_by_the_scraper():
    objects = chart(MONITORING, tls={"secret": "ours"})

    for name in COMPONENTS:
        deployment = objects[f"Deployment/vcsched-{name}"]
        (endpoint,) = objects[f"ServiceMonitor/vcsched-{name}"]["spec"]["endpoints"]
        secret = objects[f"Secret/{endpoint['authorization']['credentials']['name']}"]
        assert (endpoint["scheme"], secret["type"]) == ("https", "kubernetes.io/service-account-token")
        assert endpoint["tlsConfig"]["ca"] == {"secret": {"name": "ours", "key": "ca.crt"}}
        assert {"name": endpoint["port"], "containerPort": 11253} in container(deployment)["ports"]
        assert (flag(objects, name, "secure-cert-dir"), flag(objects, name, "secure-secret")) == ("/certificate", None)
        assert {"name": "certificate", "mountPath": "/certificate"} in container(deployment)["volumeMounts"]
        volume = {"name": "certificate", "secret": {"secretName": "ours"}}
        assert volume in deployment["spec"]["template"]["spec"]["volumes"]


@pytest.mark.parametrize("key", ["enable", "required"])
def test_no_value_turns_tls_off(key):
    with pytest.raises(RenderError, match=key):
        chart(tls={key: False})
