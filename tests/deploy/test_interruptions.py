"""When the chart renders the policy or the webhook for interrupted pods.

tests/system/e2e/test_interruptions.py tries both.
"""

import pytest

from tests.deploy.routing import POLICIES
from tests.support.deploy.chart_parts import THE_CONTROLLERS, container
from tests.support.deploy.rendering import chart, kustomization

pytestmark = pytest.mark.slow

POLICY = "MutatingAdmissionPolicy/vcsched-interruptions"
WEBHOOK = "MutatingWebhookConfiguration/vcsched-interruptions"


def test_it_comes_with_the_other_policies_where_the_api_server_has_its_kind():
    assert chart(POLICIES)[POLICY]["spec"] == kustomization("admission/interruptions")[POLICY]["spec"]
    assert POLICY not in chart()
    assert POLICY not in chart(POLICIES, custom={"admission_enable": False})


def test_it_follows_the_names_of_the_release_and_the_scheduler():
    objects = chart(POLICIES, release="batch", custom={"scheduler_name": ["one", "two"]})
    (condition,) = objects["MutatingAdmissionPolicy/batch-interruptions"]["spec"]["matchConditions"]

    assert "['one', 'two']" in condition["expression"]
    assert objects["MutatingAdmissionPolicyBinding/batch-interruptions"]["spec"] == {
        "policyName": "batch-interruptions"
    }


@pytest.mark.parametrize("value", ["webhook_cert_manager", "webhook_enable", "pod_routing_enable"])
def test_the_webhook_replaces_the_policy_if_it_needs_no_certificate_of_its_own(value: str) -> None:
    assert WEBHOOK in chart(custom={value: True})
    assert WEBHOOK not in chart(POLICIES, custom={value: True})
    assert WEBHOOK not in chart(custom={value: True, "admission_enable": False})


def test_the_default_rendering_without_a_cluster_is_the_same_each_time() -> None:
    assert WEBHOOK not in chart()
    assert chart() == chart(custom={})  # other input, so that Helm runs again


def test_without_controllers_there_is_no_webhook() -> None:
    assert WEBHOOK not in chart(
        custom={"controller_enable": False, "admission_enable": True, "webhook_cert_manager": True}
    )


def test_the_webhook_gets_the_same_requests_as_the_policy_and_never_blocks_them() -> None:
    custom = {"scheduler_name": ["one", "two"], "webhook_cert_manager": True}
    policy = chart(POLICIES, release="batch", custom=custom)["MutatingAdmissionPolicy/batch-interruptions"]["spec"]

    (webhook,) = chart(release="batch", custom=custom)["MutatingWebhookConfiguration/batch-interruptions"]["webhooks"]

    assert webhook["matchConditions"] == policy["matchConditions"]
    assert webhook["rules"] == policy["matchConstraints"]["resourceRules"]
    assert (webhook["failurePolicy"], webhook["clientConfig"]["service"]["name"]) == ("Ignore", "batch-webhook")


def test_the_webhook_alone_is_served_and_reachable_and_checks_nothing_else() -> None:
    objects = chart(custom={"webhook_cert_manager": True})

    assert objects.keys() - chart().keys() == {
        WEBHOOK,
        *(f"{kind}/vcsched-webhook" for kind in ("Issuer", "Certificate", "Service")),
    }
    assert {"--webhook-address=:8443", "--webhook-checks=false"} <= set(container(objects[THE_CONTROLLERS])["args"])
    assert {"ports": [{"port": 8443}]} in objects["NetworkPolicy/vcsched-controllers"]["spec"]["ingress"]
