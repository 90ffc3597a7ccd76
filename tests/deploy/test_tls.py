"""What the chart's values `tls` open and close."""

import pytest

from tests.support.deploy.chart_parts import MONITORING, SCHEDULER, container
from tests.support.deploy.rendering import chart, rights

pytestmark = pytest.mark.slow

GRANTED = {"grants": [{"namespace": "vision", "subjects": [{"kind": "Group", "name": "team"}]}]}
COMPONENTS = "scheduler", "controllers", "history"


def of_kind(objects, kind):
    return [each["spec"] for each in objects.values() if each["kind"] == kind]


def admitted(objects, name):
    return {
        port["port"] for rule in objects[f"NetworkPolicy/vcsched-{name}"]["spec"]["ingress"] for port in rule["ports"]
    }


@pytest.mark.parametrize(
    "values", [{"user_access": GRANTED}, {"network_policy": {"questions_from": [{"podSelector": {}}]}}]
)
def test_questions_from_the_network_reach_only_the_tls_port(values):
    objects = chart(custom={"scheduler_metrics_enable": False}, **values)

    assert admitted(objects, "scheduler") == admitted(objects, "history") == {11253}
    assert {"--secure-address=:11253", "--page-address=127.0.0.1:8090"} <= set(container(objects[SCHEDULER])["args"])
    assert {port["targetPort"] for each in of_kind(objects, "Service") for port in each["ports"]} <= {
        "https",
        "metrics",
    }


def test_a_grant_adds_tls_and_keeps_plain_metrics():
    objects = chart(MONITORING, user_access=GRANTED)

    proxied = {name for _, resource, _, name in rights(objects["Role/vcsched-user-questions"]) if "proxy" in resource}
    assert proxied == {"https:vcsched-tls:https", "https:vcsched-tls-all:https"}
    for name in COMPONENTS:
        assert [each["name"] for each in objects[f"Service/vcsched-{name}-service"]["spec"]["ports"]] == [
            "metrics",
            "https",
        ]
        assert objects[f"ServiceMonitor/vcsched-{name}"] == chart(MONITORING)[f"ServiceMonitor/vcsched-{name}"]


def test_users_have_one_service_of_the_ready_schedulers_and_one_of_all():
    objects = chart(user_access=GRANTED)

    ready, every = objects["Service/vcsched-tls"]["spec"], objects["Service/vcsched-tls-all"]["spec"]
    assert "publishNotReadyAddresses" not in ready
    assert every == ready | {"publishNotReadyAddresses": True}


def test_an_upgrade_cannot_begin_without_the_secret_of_the_certificate():
    hook = chart("--is-upgrade", tls={"secret": "ours"})["Pod/vcsched-check-scheduler-image"]["spec"]

    (volume,), (mount,) = hook["volumes"], hook["containers"][0]["volumeMounts"]
    assert (volume["secret"]["secretName"], volume["name"]) == ("ours", mount["name"])


def test_with_tls_required_only_tls_ports_are_reachable_and_the_scraper_has_a_token():
    tls = {"required": True, "secret": "ours"}
    objects = chart(MONITORING, user_access=GRANTED, tls=tls, custom={"webhook_enable": True})

    admitted = [
        port for each in of_kind(objects, "NetworkPolicy") for rule in each["ingress"] for port in rule["ports"]
    ]
    assert {each["port"] for each in admitted} == {11253, 8443}
    served = {port["targetPort"] for each in of_kind(objects, "Service") for port in each["ports"]}
    assert served == {"https", "webhook"}
    assert {name for *_, name in rights(objects["Role/vcsched-user-questions"])} == {
        "https:vcsched-tls:https",
        "https:vcsched-tls-all:https",
        "vcsched-caller",
    }
    for name in COMPONENTS:
        deployment = objects[f"Deployment/vcsched-{name}"]
        (endpoint,) = objects[f"ServiceMonitor/vcsched-{name}"]["spec"]["endpoints"]
        secret = objects[f"Secret/{endpoint['authorization']['credentials']['name']}"]
        assert (endpoint["scheme"], secret["type"]) == ("https", "kubernetes.io/service-account-token")
        assert {"name": endpoint["port"], "containerPort": 11253} in container(deployment)["ports"]
        assert "--secure-cert-dir=/certificate" in container(deployment)["args"]
        assert {"name": "certificate", "mountPath": "/certificate"} in container(deployment)["volumeMounts"]
        volume = {"name": "certificate", "secret": {"secretName": "ours"}}
        assert volume in deployment["spec"]["template"]["spec"]["volumes"]
